//go:build !linux

package servertest

type volume struct{}

func mountVolume(_, _ string) (*volume, error) { return nil, errNotLinux }
func (*volume) flush() error                   { return errNotLinux }
func (*volume) fail() error                    { return errNotLinux }
func (*volume) remount() error                 { return errNotLinux }
func (*volume) close()                         {}
