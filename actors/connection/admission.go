package connection

import (
	"encoding/binary"
	"io"
	"sync/atomic"

	"github.com/troupekeeper/troupe/actors/engine"
)

// admission holds the session throttle that all connections of a server share. The state is immutable and is replaced atomically.
type admission struct{ state atomic.Pointer[throttle] }

// admitSession reports whether a client may open or reattach a session.
func (a *connActor) admitSession(reattached bool) bool {
	o, now := a.core.opts.Throttle, engine.MonoMs(a.rt.Clock)
	need, random := o.Opened, a.randomFraction()
	if reattached {
		need = o.Reattached
	}
	shared := engine.Shared(a.rt, func() *admission { return new(admission) })
	for {
		before := shared.state.Load()
		next := newThrottle(o, now)
		if before != nil {
			*next = *before
		}
		admitted := next.admit(need, now, random)
		if shared.state.CompareAndSwap(before, next) {
			a.noteAdmission(admitted, next)
			return admitted
		}
	}
}

// randomFraction returns a random number in [0, 1).
func (a *connActor) randomFraction() float64 {
	var b [8]byte
	if _, err := io.ReadFull(a.rt.Random, b[:]); err != nil {
		panic("failed to read random bytes: " + err.Error())
	}
	return float64(binary.BigEndian.Uint64(b[:])>>11) / (1 << 53)
}

// admitLarge reports whether a large request fits into the budget for unanswered large requests.
func (a *connActor) admitLarge(size int, whole bool) bool {
	used := &a.budgets.limited
	switch {
	case !whole && used.Load()+int64(size) <= a.core.opts.LargeRequests:
		return true
	case whole && used.Add(int64(size)) <= a.core.opts.LargeRequests:
		a.share.limited += int64(size)
		return true
	case whole:
		used.Add(-int64(size))
	}
	a.rt.Metrics.LargeRejected.Inc()
	return false
}
