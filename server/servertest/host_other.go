//go:build !linux

package servertest

import "errors"

var errNotLinux = errors.New("namespaces and loop devices exist only on Linux")

func (*host) separate(int) error      { return errNotLinux }
func (*host) inNetwork(func()) error  { return errNotLinux }
func mountTmpfs(string, int64) error  { return errNotLinux }
func resizeTmpfs(string, int64) error { return errNotLinux }
func separateMounts() error           { return errNotLinux }
