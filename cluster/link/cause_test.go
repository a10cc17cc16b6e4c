package link_test

import (
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/cluster/link/linktest"
	"github.com/troupekeeper/troupe/messages"
)

// wantCause checks that a server's last message is a link.Down with the given cause, and returns it.
func wantCause(t *testing.T, s *linktest.Server, want link.DownCause) link.Down {
	t.Helper()
	got := s.Take()
	if !linktest.LastIs[link.Down](got) {
		t.Fatalf("server %d received %v, want link.Down", s.Self.ID, got)
	}
	down := got[len(got)-1].(link.Down)
	if down.Cause != want {
		t.Errorf("the cause of %q is %d, want %d", down.Reason, down.Cause, want)
	}
	return down
}

func TestCauseOfALinkThatNeverCameUp(t *testing.T) {
	w := linktest.NewWorld(t, 1)
	a, b := w.Start(1, 11, link.DefaultListenerOptions(), linktest.Adopt), w.Start(2, 22, link.DefaultListenerOptions(), nil)
	w.Steps.Settle()
	a.Tell(a.Listener, link.SetTarget{Purpose: messages.ForLearning})
	w.Steps.Settle()
	network := link.Several(b.Host, link.SeveralOptions{AtOnce: true, Timeout: time.Second})
	for address, want := range map[string]link.DownCause{
		a.Address:     link.DownRejected,
		"s1:77":       link.DownConnectionRefused,
		"s9:77":       link.DownOther,
		"s9:77|s1:77": link.DownConnectionRefused,
	} {
		b.Dial(network, learning, address, link.LearningOptions())
		w.Steps.Settle()
		if down := wantCause(t, b, want); down.DialFailed != (address != a.Address) {
			t.Errorf("DialFailed is %v for %q", down.DialFailed, down.Reason)
		}
	}
}

func TestCauseOfASilentLink(t *testing.T) {
	w := linktest.NewWorld(t, 1)
	a, b, _, _ := linked(w, link.ElectionOptions())
	w.Net.Stall("s1", "s2")
	w.Run(2500 * time.Millisecond)
	wantCause(t, b, link.DownSilent)
	wantCause(t, a, link.DownOther)
}

// failingReads is a network whose latest connection can be ended with any error.
type failingReads struct {
	link.Network
	engine.Transport
	received func([]byte, error)
}

func (n *failingReads) Dial(address string, timeout time.Duration, done func(engine.Transport, error)) {
	n.Network.Dial(address, timeout, func(t engine.Transport, err error) {
		n.Transport = t
		done(n, err)
	})
}

func (n *failingReads) Start(received func([]byte, error)) {
	n.received = received
	n.Transport.Start(received)
}

func TestCauseOfAFailedConnection(t *testing.T) {
	for errno, want := range map[syscall.Errno]link.DownCause{
		syscall.ETIMEDOUT: link.DownTimedOut, syscall.ECONNREFUSED: link.DownConnectionRefused, syscall.ECONNRESET: link.DownOther,
	} {
		w := linktest.NewWorld(t, 1)
		a, b := w.Start(1, 11, link.DefaultListenerOptions(), linktest.Adopt), w.Start(2, 22, link.DefaultListenerOptions(), nil)
		w.Steps.Settle()
		network := &failingReads{Network: b.Host}
		b.Dial(network, learning, a.Address, link.LearningOptions())
		w.Steps.Settle()
		network.received(nil, os.NewSyscallError("read", errno))
		w.Steps.Settle()
		wantCause(t, b, want)
	}
}
