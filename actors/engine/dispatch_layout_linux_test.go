package engine

import (
	"errors"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// newLayout starts the loops of a large server. Their layout changes only when the test requests it.
func newLayout(t *testing.T) *loops {
	d, stop := NewLoops(3)
	l := d.(*loops)
	t.Cleanup(func() {
		stop()
		for _, loop := range l.shared.layout.loops {
			<-loop.Done()
		}
	})
	runOn(l.shared, func() { l.shared.layout.since = time.Now().Add(time.Hour) })
	return l
}

func runOn(l *Loop, fn func()) {
	done := make(chan struct{})
	l.Schedule(func() {
		fn()
		close(done)
	})
	<-done
}

// measure completes a measurement of the given length and load, and waits until the connection loops have reacted.
func (l *loops) measure(length time.Duration, load float64) {
	runOn(l.shared, func() {
		y := l.shared.layout
		for _, loop := range y.loops {
			loop.worked.Store(int64(load * float64(length) / float64(len(y.loops))))
		}
		y.adapt(y.since.Add(length))
	})
	for _, c := range l.conns {
		runOn(c, func() {})
	}
}

func (l *loops) hosted() (n int) {
	runOn(l.shared, func() { n = len(l.shared.poll.guests) })
	return n
}

// socketOn returns one end of a connection. The loop reads the other end.
func socketOn(t *testing.T, l *Loop, received func([]byte, error)) int {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err == nil {
		err = unix.SetNonblock(fds[0], true)
	}
	if err != nil {
		t.Fatal(err)
	}
	s := &polledSocket{fd: fds[0], loop: l}
	runOn(l, func() { s.Start(received) })
	t.Cleanup(func() {
		runOn(l, s.release)
		_ = unix.Close(fds[1])
	})
	return fds[1]
}

func TestLayoutFollowsTheLoad(t *testing.T) {
	l := newLayout(t)
	for i, step := range []struct {
		length time.Duration
		load   float64
		hosted int
	}{
		{spreadAfter, 0, 0}, // too short for gathering
		{gatherAfter, 0.7, 0},
		{gatherAfter, 0.5, 3},
		{spreadAfter, 0.7, 3},
		{spreadAfter / 2, 1, 3},
		{spreadAfter, 0.9, 0},
		{gatherAfter, 0.1, 3}, // the loops must also stop in this state
	} {
		l.measure(step.length, step.load)
		if got := l.hosted(); got != step.hosted {
			t.Fatalf("step %d: the stages' loop hosts %d loops, want %d", i, got, step.hosted)
		}
	}
}

func TestBusyLoopSpreadsTheLayout(t *testing.T) {
	l := newLayout(t)
	l.measure(gatherAfter, 0)
	spread := make(chan struct{})
	var work func()
	work = func() {
		if l.shared.layout.isSpread() {
			l.shared.layout.since = time.Now().Add(time.Hour)
			close(spread)
			return
		}
		l.conns[0].Schedule(work)
	}
	l.shared.Schedule(func() {
		l.shared.layout.since = time.Now()
		work()
	})
	<-spread
	runOn(l.shared, func() { runOn(l.conns[0], func() {}) }) // the connection loop no longer depends on the stages' loop
}

// A write passes its connection, the stages, the log and its connection again. Under a light load, one goroutine does all of that.
func TestGatheredWriteWakesNoOtherLoop(t *testing.T) {
	l := newLayout(t)
	l.measure(gatherAfter, 0)
	log, release := l.Brief("sync", func() bool { return false })
	defer release()
	conn, stayed := l.conns[1], make(chan bool)
	client := socketOn(t, conn, func([]byte, error) {
		l.shared.Schedule(func() {
			log.Schedule(func() {
				conn.Schedule(func() { stayed <- l.shared.loans.count.Load() == 1 && conn.runner == l.shared })
			})
		})
	})
	if _, err := unix.Write(client, []byte{1}); err != nil {
		t.Fatal(err)
	}
	if !<-stayed {
		t.Error("the write has left the stages' loop")
	}
}

func TestHungCallDoesNotBlockConnections(t *testing.T) {
	for name, load := range map[string]float64{"gathered": 0, "spread": 1} {
		t.Run(name, func(t *testing.T) {
			l := newLayout(t)
			l.measure(gatherAfter, load)
			log, release := l.Brief("sync", func() bool { return false })
			defer release()
			hung, read := make(chan struct{}), make(chan struct{})
			hang := func() {
				hung <- struct{}{}
				<-t.Context().Done()
			}
			client := socketOn(t, l.conns[0], func([]byte, error) { close(read) })
			log.Schedule(hang)
			<-hung
			if lent := l.shared.loans.count.Load() > 0; lent && load == 1 {
				t.Error("the fsync runs on the stages' loop of a loaded server")
			}
			l.conns[0].Lend(hang)
			<-hung
			if _, err := unix.Write(client, []byte{1}); err != nil {
				t.Fatal(err)
			}
			<-read
		})
	}
}

func TestLayoutChangesKeepWorkInOrder(t *testing.T) {
	const rounds, perRound = 200, 20
	l := newLayout(t)
	conn, chunk := l.conns[0], make([]byte, pollBuffer+1) // the second read of a chunk has no event
	var next int
	var bytes atomic.Int64
	var running atomic.Bool
	exclusive := func(fn func()) {
		if running.Swap(true) {
			t.Error("two functions of one loop run concurrently")
		}
		runtime.Gosched()
		fn()
		running.Store(false)
	}
	complete := make(chan struct{})
	client := socketOn(t, conn, func(b []byte, _ error) {
		exclusive(func() {
			if bytes.Add(int64(len(b))) == int64(rounds*len(chunk)) {
				close(complete)
			}
		})
	})
	for round := range rounds {
		l.shared.Schedule(func() { l.shared.layout.set(round%2 == 0) })
		for i := range perRound {
			conn.Schedule(func() {
				exclusive(func() {
					if want := round*perRound + i; next != want {
						t.Errorf("function %d ran at position %d", want, next)
					}
					next++
				})
			})
		}
		for rest := chunk; len(rest) > 0; {
			n, err := unix.Write(client, rest)
			if err != nil && !errors.Is(err, unix.EINTR) {
				t.Fatal(err)
			}
			rest = rest[max(n, 0):]
		}
	}
	<-complete
	runOn(conn, func() {
		if next != rounds*perRound {
			t.Errorf("%d of %d functions ran", next, rounds*perRound)
		}
	})
}
