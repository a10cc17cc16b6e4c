package engine

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/troupekeeper/troupe/actors/actortest/testinput"
)

var alarmEvents = regexp.MustCompile(`(?m)^tfd:\s+\d+ events:\s+([0-9a-f]+)`)

// alarmIsSet asks the kernel whether an event of the loop's epoll would set its alarm off.
func alarmIsSet(p *poller) (set bool, err error) {
	controlErr := p.alarmRaw.Control(func(fd uintptr) {
		var text []byte
		if text, err = os.ReadFile(fmt.Sprintf("/proc/self/fdinfo/%d", fd)); err != nil {
			return
		}
		found := alarmEvents.FindSubmatch(text)
		if found == nil {
			err = fmt.Errorf("no events in %q", text)
			return
		}
		var events uint64
		events, err = strconv.ParseUint(string(found[1]), 16, 64)
		set = events&unix.EPOLLIN != 0
	})
	return set, errors.Join(controlErr, err)
}

// untilParked waits until the loop of a poller has nothing to do, and sleeps.
func untilParked(t *testing.T, p *poller) {
	t.Helper()
	for deadline := time.Now().Add(10 * time.Second); ; runtime.Gosched() {
		set, err := alarmIsSet(p)
		if err != nil {
			t.Skip("this system doesn't say what an epoll instance waits for: ", err)
		}
		if set {
			return
		}
		if time.Now().After(deadline) {
			t.Fatal("an idle loop is not parked")
		}
	}
}

// TestAlarmIsOffWhileAwake: a loop that is parked has set its alarm, and one that is awake has not, or each event of its
// sockets would wake the thread that waits in Go's poller besides.
func TestAlarmIsOffWhileAwake(t *testing.T) {
	t.Parallel()
	p := newPoller()
	if p == nil {
		t.Skip("no poller can be had here")
	}
	l := newLoop(p)
	defer l.Stop()
	for range 5 {
		untilParked(t, p)
		awake := make(chan error)
		l.post(func() {
			set, err := alarmIsSet(p)
			if set {
				err = errors.New("the alarm is set while the loop is awake")
			}
			awake <- err
		})
		if err := <-awake; err != nil {
			t.Fatal(err)
		}
	}
}

// TestLoopWakesAnotherWhileItRuns: a loop that was asleep and now keeps its processor wakes another one at once. Go's monitor would do so
// as well, but often not within ten milliseconds of the first one's awakening. The first loop counts waits of a millisecond. Other
// programs may have the processors now and then, so what counts is whether it can go well several times in a row.
func TestLoopWakesAnotherWhileItRuns(t *testing.T) {
	const attempts, row, soon = 200, 16, 8
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(4)) // the test keeps one, like each of the loops, and one is left
	one, other := newPoller(), newPoller()
	if one == nil || other == nil {
		t.Skip("no poller can be had here")
	}
	first, second := newLoop(one), newLoop(other)
	defer first.Stop()
	defer second.Stop()
	inRow := 0
	for range attempts {
		untilParked(t, one)
		untilParked(t, other)
		var ran, over atomic.Bool
		waits := 0
		first.post(func() {
			second.post(func() { ran.Store(true) })
			for ; !ran.Load(); waits++ {
				one.watch(1)
			}
			over.Store(true)
		})
		for !over.Load() {
			_ = unix.Getpid() // to wait for the loop properly would leave a thread to Go's poller
		}
		if inRow++; waits >= soon {
			inRow = 0
		}
		if inRow == row {
			return
		}
	}
	t.Errorf("never in %d attempts did the other loop run %d times in a row within %d waits", attempts, row, soon)
}

// A request that arrives while the loop is working must share the fsync that waits for the loop to become idle.
func TestSocketsAreReadBeforeTheLastWork(t *testing.T) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Close(fds[1]) }()
	l, order := newLoop(newPoller()), make(chan string, 3)
	defer l.Stop()
	l.Schedule(func() {
		(&polledSocket{fd: fds[0], loop: l}).Start(func([]byte, error) { l.Schedule(func() { order <- "request" }) })
	})
	for range 2 * turnsPerLook { // the periodic check of the sockets can produce the right order by chance
		l.Schedule(func() {
			l.rested = l.turns
			l.postLast(func() { order <- "fsync" })
			_, _ = unix.Write(fds[1], []byte{1})
		})
		if first, _ := <-order, <-order; first != "request" {
			t.Fatal("the fsync ran before the request was read")
		}
	}
}

func TestAlarmFiresRepeatedly(t *testing.T) {
	p := newPoller()
	defer p.close()
	if err := p.alarm.SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	for i := range 10 {
		err := p.alarmRaw.Read(func(alarm uintptr) bool {
			found := p.listen(alarm)
			if !found {
				p.wakeUp()
			}
			return found
		})
		if err != nil || p.found != 1 {
			t.Fatalf("wait %d found %d events: %v", i, p.found, err)
		}
	}
}

// gVisor, the kernel of sandboxed containers, has its own implementation of epoll.
func TestAlarmUnderGVisor(t *testing.T) {
	t.Parallel()
	testinput.Uncached()
	out, err := exec.CommandContext(t.Context(), "runsc", "--root", t.TempDir(), "--ignore-cgroups", "--network=none", "do",
		os.Args[0], "-test.v", "-test.run=^TestAlarmFiresRepeatedly$").CombinedOutput()
	if err != nil && !strings.Contains(string(out), "=== RUN") {
		t.Skipf("gVisor needs runsc and root: %v: %s", err, out)
	}
	if !strings.Contains(string(out), "--- PASS") {
		t.Errorf("%v:\n%s", err, out)
	}
}
