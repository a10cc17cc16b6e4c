//go:build !linux

package machine

import "time"

func readProcesses() map[process]time.Duration { return nil }

func mayServe(int) bool { return true }
