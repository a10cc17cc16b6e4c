package engine

import (
	"runtime"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// loans are the state of Lend.
type loans struct {
	count    atomic.Uint64 // of all loans
	out      atomic.Uint64 // number of the loan that hasn't returned; 0: none
	watching atomic.Bool   // a timer checks out
	clock    Clock         // the real clock, as only real servers have loops
}

// loanLook is the time between two checks. The loop is taken from a call that two checks in a row have found.
const loanLook = 5 * time.Millisecond

// Lend runs f on the loop's goroutine, as a turn of its own. f may be unknown code that takes long: after five to ten
// milliseconds the loop continues on another goroutine, and the present one ends with f. So the loop waits for f for a
// limited time, once. Lend returns false, and doesn't call f, if the loop has been stopped.
//
// Go's scheduler does the same with a processor whose thread is in a system call.
func (l *Loop) Lend(f func()) bool { return l.post(func() { l.runner.lend(f) }) }

// RunLong schedules a long computation on a dispatcher, with Lend if that is a loop. f may therefore run in parallel with any actor.
func RunLong(d actor.Dispatcher, f func()) {
	if loop, ok := d.(*Loop); !ok || !loop.Lend(f) {
		d.Schedule(f)
	}
}

func (l *Loop) lend(f func()) {
	loan := l.loans.count.Add(1)
	l.loans.out.Store(loan)
	if !l.loans.watching.Load() && l.loans.watching.CompareAndSwap(false, true) {
		l.watch(loanWatch{count: loan})
	}
	back := false
	defer func() {
		// f has ended this goroutine (runtime.Goexit), so the loop needs another one.
		if !back && l.loans.out.CompareAndSwap(loan, 0) {
			go l.run()
		}
	}()
	f()
	if back = l.loans.out.CompareAndSwap(loan, 0); !back {
		runtime.Goexit() // the loop has continued on another goroutine
	}
}

// loanWatch is what one check tells the next.
type loanWatch struct {
	last  uint64 // the loan that hadn't returned
	count uint64
}

// watch checks the loans until a check finds no new one.
func (l *Loop) watch(w loanWatch) {
	l.loans.clock.After(loanLook, func() {
		out := l.loans.out.Load()
		if out != 0 && out == w.last && l.loans.out.CompareAndSwap(out, 0) {
			go l.run()
			out = 0
		}
		now := loanWatch{last: out, count: l.loans.count.Load()}
		if now.count != w.count || !l.watched() {
			l.watch(now)
		}
	})
}

// watched stops the checks, unless a loan has come meanwhile.
func (l *Loop) watched() bool {
	l.loans.watching.Store(false)
	return l.loans.out.Load() == 0 || !l.loans.watching.CompareAndSwap(false, true)
}
