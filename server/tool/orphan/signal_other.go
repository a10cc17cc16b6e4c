//go:build !linux

package orphan

import "os/exec"

func setDeathSignal(*exec.Cmd) {}
