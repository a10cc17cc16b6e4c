//go:build unix

package server

import (
	"os"
	"os/signal"
	"runtime/debug"
	"runtime/pprof"
	"time"

	"golang.org/x/sys/unix"
)

// abortOnCrash makes a fatal error of the Go runtime or an unrecovered panic end the process with SIGABRT. The runtime would otherwise exit
// with 2, which service managers take for an invalid configuration, so they would not restart the server.
//
// A core dump would contain the tree, passwords and private keys, so there is none unless the operator sets GOTRACEBACK=crash. A process
// that is marked as not dumpable would also be closed to its own user's profilers and debuggers, so limits are used instead.
func abortOnCrash() {
	panicOnFatalSignal()
	if os.Getenv("GOTRACEBACK") == "crash" {
		return
	}
	var limit unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_CORE, &limit) == nil {
		// Linux ignores the limit when it pipes a dump to a handler such as systemd-coredump, unless the limit is 1.
		limit.Cur = min(1, limit.Max)
		_ = unix.Setrlimit(unix.RLIMIT_CORE, &limit) // lowering a limit does not fail
	}
	// If the hard limit is 0, such a handler still runs on Linux. This filter leaves all memory out of its dump.
	_ = os.WriteFile("/proc/self/coredump_filter", []byte("0"), 0o600)
	debug.SetTraceback("crash")
}

// panicOnFatalSignal turns a fatal signal from another process into a panic, which aborts immediately. The runtime's
// own handler would stop all goroutines, send SIGQUIT to its threads and wait ten seconds for them, because the server catches that signal.
func panicOnFatalSignal() {
	fatal := make(chan os.Signal, 1)
	for _, name := range []string{"SIGABRT", "SIGBUS", "SIGEMT", "SIGFPE", "SIGILL", "SIGSEGV", "SIGSTKFLT", "SIGSYS", "SIGTRAP"} {
		if s := unix.SignalNum(name); s != 0 { // not every system has all of them
			signal.Notify(fatal, s)
		}
	}
	go func() {
		reason := "received the fatal signal " + unix.SignalName((<-fatal).(unix.Signal))
		printStacksAndDetach(reason)
		panic(reason)
	}()
}

// printStacksAndDetach gives standard error a second for the stacks, and then replaces it. A panic would stop all goroutines, and then
// wait indefinitely for a reader that hangs.
func printStacksAndDetach(reason string) {
	printed := make(chan struct{})
	go func() {
		defer close(printed)
		_, _ = os.Stderr.WriteString(reason + "\n\n") // a failure cannot be reported
		_ = pprof.Lookup("goroutine").WriteTo(os.Stderr, 2)
	}()
	select {
	case <-printed:
	case <-time.After(time.Second):
	}
	if null, err := unix.Open(os.DevNull, unix.O_WRONLY, 0); err == nil {
		_ = unix.Dup2(null, unix.Stderr) // after a failure, the panic prints the stacks again
	}
}
