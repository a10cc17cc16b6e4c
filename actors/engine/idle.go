package engine

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// Waking a process costs far more than most periodic checks do, so these share their wakeups.

// WakeInterval is the time between the shared wakeups. It is the default interval of the failure detector's heartbeats.
const WakeInterval = 125 * time.Millisecond

// Aligned returns the wait for the next run of a periodic check. A multiple of WakeInterval is shortened so that it ends at a shared
// wakeup, and any other interval is returned unchanged.
func Aligned(c Clock, interval time.Duration) time.Duration {
	if interval <= 0 || interval%WakeInterval != 0 {
		return interval
	}
	return interval - time.Duration(c.MonoUs()%WakeInterval.Microseconds())*time.Microsecond
}

// BackgroundProps are PinnedProps for an actor that no request waits for. Its loop has no poller, so it sleeps without system calls.
func (rt *Runtime) BackgroundProps(name string, producer func() actor.Actor) *actor.Props {
	if _, ok := rt.Dispatchers.(*loops); !ok {
		return rt.PinnedProps(name, producer)
	}
	loop := newPlainLoop()
	return rt.propsWith(groupKey{kind: name}, loop, loop.Stop, nil, producer)
}
