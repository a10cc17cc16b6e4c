//go:build !linux

package bystander

import "time"

func readProcesses() map[process]time.Duration { return nil }

func mayServe(int) bool { return true }
