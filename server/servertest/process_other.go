//go:build !linux

package servertest

import "syscall"

func processAttributes() *syscall.SysProcAttr { return nil }
