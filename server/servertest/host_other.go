//go:build !linux

package servertest

import "errors"

var errNotLinux = errors.New("network namespaces exist only on Linux")

func (*host) separate(int) error     { return errNotLinux }
func (*host) inNetwork(func()) error { return errNotLinux }
func mountTmpfs(string, int64) error { return errNotLinux }
