package process

import (
	"os"
	"os/signal"
	"sync"
	"syscall"
)

// Stderr returns the OutputWriter for standard error. All parts of a server share it, so that their lines keep their order. After the first
// call, SIGPIPE no longer kills the process when the reader of standard output or standard error exits.
var Stderr = sync.OnceValue(func() *OutputWriter {
	signal.Ignore(syscall.SIGPIPE)
	return NewOutputWriter(keptOpen{os.Stderr})
})

// Stdout returns the OutputWriter for standard output. It is the same OutputWriter as Stderr if both refer to the same file. It also
// ignores SIGPIPE.
var Stdout = sync.OnceValue(func() *OutputWriter {
	stderr := Stderr()
	out, _ := os.Stdout.Stat()
	errOut, _ := os.Stderr.Stat()
	if os.SameFile(out, errOut) { // false if either Stat has failed
		return stderr
	}
	return NewOutputWriter(keptOpen{os.Stdout})
})

// keptOpen wraps an output that this package must not close.
type keptOpen struct{ *os.File }

func (keptOpen) Close() error { return nil }
