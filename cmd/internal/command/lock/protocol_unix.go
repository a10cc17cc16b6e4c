//go:build unix

package lock

import (
	"encoding/gob"
	"math"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// watchdogArgument is the first argument of a watchdog process. The second is the file descriptor of its socket.
const watchdogArgument = "__watchdog"

// instant is a reading of the system's monotonic clock. Unlike the monotonic part of a time.Time, it has the same meaning in every
// process, so a message that is delayed cannot extend a deadline.
type instant = time.Duration

const never instant = math.MaxInt64

func now() instant {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &t); err != nil {
		panic(err) // every supported system has this clock
	}
	return instant(t.Nano())
}

// launch is the first message to the watchdog.
type launch struct {
	Path         string
	Args, Env    []string
	Grace        time.Duration
	Deadline     instant // when the job must be killed; never if there is no lease
	LeaveDaemons bool
	Foreground   bool // the command's group becomes the foreground group of the terminal on standard input
}

// order is any later message to the watchdog. It is a signal, a new deadline, or the end of the lease with its last deadline.
type order struct {
	Deadline instant        // replaces the previous deadline
	Signal   syscall.Signal // is forwarded to the group
	Revoke   bool           // the lease has ended
}

// report is a message from the watchdog about one event.
type report struct {
	Started   int            // the command's process ID, which is also the ID of its group
	Stopped   syscall.Signal // this signal has suspended the command
	Adopts    bool           // with Started: the watchdog adopts the job's orphans
	GroupGone bool           // the command's group is empty, so its ID must no longer be used
	Leftovers bool           // the command has exited, but other processes of the job have not
	Running   []int          // with Leftovers: their IDs
	Failed    syscall.Errno  // the command could not be started; this is the last message
	Done      bool           // the job has ended with Result; this is the last message
	Result    Result
}

// receive returns a channel with the decoded messages, which is closed when the other process has closed its socket or died.
func receive[T any](from *gob.Decoder) <-chan T {
	messages := make(chan T, 16)
	go func() {
		defer close(messages)
		for {
			var m T
			if from.Decode(&m) != nil {
				return
			}
			messages <- m
		}
	}()
	return messages
}
