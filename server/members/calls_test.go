package members_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"strconv"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/call"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/server/members"
)

// two returns two members that can call each other.
func two(t *testing.T) (list [2]*members.Calls) {
	t.Helper()
	return [2]*members.Calls(start(t, []messages.ServerID{1, 2}, func(int, *members.Options) {}))
}

// start returns servers with the given ids. The first two are the members. The tune function may change each server's options.
func start(t *testing.T, ids []messages.ServerID, tune func(i int, o *members.Options)) []*members.Calls {
	t.Helper()
	list := make([]*members.Calls, len(ids))
	network := link.NewTCP(link.DefaultTCPOptions())
	var all messages.Membership
	acceptors := make([]engine.Acceptor, len(ids))
	for i := range acceptors {
		a, err := network.Listen("127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		_, port, _ := net.SplitHostPort(a.Addr())
		number, _ := strconv.Atoi(port)
		acceptors[i] = a
		all.Members = append(all.Members, messages.Member{
			ID: ids[i], Addresses: []messages.MemberAddress{{Host: "127.0.0.1", ElectionPort: number}},
		})
	}
	for i, acceptor := range acceptors {
		loops, stop := engine.NewLoops(0)
		t.Cleanup(stop)
		rt := engine.NewRuntime(engine.World{
			Clock: engine.RealClock(), Random: rand.Reader, Dispatchers: loops, Log: zerolog.Nop(), Fatal: func(err error) { t.Error(err) },
		})
		self := link.Identity{ID: ids[i], Incarnation: uint64(7 + i)}
		o := members.Options{
			Self: self.ID, Members: func() messages.Membership { return messages.Membership{Members: all.Members[:2]} },
			Former: func() []messages.Member { return all.Members[2:min(3, len(ids))] },
		}
		tune(i, &o)
		list[i] = members.New(o)
		t.Cleanup(list[i].Close)
		root := rt.System.Root
		pid := root.Spawn(call.NewActor(rt, call.Options{Self: self, Network: network, Accept: list[i].Accept}))
		list[i].Connect(root, pid)
		targets := []link.SetTarget{{Purpose: messages.ForCalls, Target: pid}}
		listener := root.Spawn(link.NewListener(rt, acceptor, self, targets, link.DefaultListenerOptions()))
		t.Cleanup(func() {
			_ = root.StopFuture(pid).Wait()
			_ = root.StopFuture(listener).Wait()
		})
	}
	return list
}

func TestMembersAnswer(t *testing.T) {
	calls := two(t)
	for i, c := range calls {
		c.Handle("who", func(_ context.Context, r *members.Request, answer io.Writer) error {
			var name string
			if err := r.Read(&name); err != nil {
				return err
			}
			_, err := io.WriteString(answer, strconv.Quote(name+" of "+strconv.Itoa(i+1)))
			return err
		})
	}
	for i, answer := range members.AskAll[string](t.Context(), calls[1], "who", "ann") {
		if answer.Err != nil || answer.ID != messages.ServerID(i+1) || answer.Value != "ann of "+strconv.Itoa(i+1) {
			t.Errorf("answer %d: %+v", i, answer)
		}
	}
}

// TestLargeBodyAndResponse sends more data than the flow control window, to another member and to the server itself.
func TestLargeBodyAndResponse(t *testing.T) {
	calls := two(t)
	echo := func(_ context.Context, r *members.Request, answer io.Writer) error {
		_, err := io.Copy(answer, r.Body)
		return err
	}
	calls[0].Handle("echo", echo)
	data := bytes.Repeat([]byte("0123456789abcdef"), 1<<19)
	for _, c := range calls {
		r, err := c.Call(t.Context(), 1, "echo", nil, bytes.NewReader(data))
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(r)
		if err != nil || !bytes.Equal(got, data) {
			t.Errorf("server %d got %d of %d bytes back: %v", c.Self(), len(got), len(data), err)
		}
		r.Close()
	}
}

func TestFailuresReachTheCaller(t *testing.T) {
	calls := two(t)
	calls[0].Handle("half", func(_ context.Context, _ *members.Request, answer io.Writer) error {
		_, _ = io.WriteString(answer, "half")
		return errors.New("the disk is full")
	})
	r, err := calls[1].Call(t.Context(), 1, "half", nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	got, err := io.ReadAll(r)
	if string(got) != "half" || err == nil || !strings.Contains(err.Error(), "server 1: the disk is full") {
		t.Errorf("got %q and %v", got, err)
	}
	if _, err := members.Ask[int](t.Context(), calls[1], 1, "unheard-of", nil); !errors.Is(err, members.ErrUnknownCall) {
		t.Errorf("a call that nobody knows: %v", err)
	}
	_, err = members.Ask[int](t.Context(), calls[1], 9, "half", nil)
	if err == nil || !strings.Contains(err.Error(), "server 9 is not a member") {
		t.Errorf("a call to nobody: %v", err)
	}
}

// TestHandlerPanics checks that a handler's panic reaches both remote and local callers as an error, and that the process survives.
func TestHandlerPanics(t *testing.T) {
	calls := two(t)
	calls[0].Handle("bug", func(context.Context, *members.Request, io.Writer) error {
		var none *members.Request
		_ = none.Arguments
		return nil
	})
	for _, c := range calls {
		if _, err := members.Ask[int](t.Context(), c, 1, "bug", nil); err == nil || !strings.Contains(err.Error(), "call bug panicked") {
			t.Errorf("server %d hears %v", c.Self(), err)
		}
	}
}

// TestCancelStopsTheHandler cancels a call while its handler is running.
func TestCancelStopsTheHandler(t *testing.T) {
	calls := two(t)
	began, ended := make(chan struct{}), make(chan struct{})
	calls[0].Handle("wait", func(ctx context.Context, _ *members.Request, _ io.Writer) error {
		close(began)
		<-ctx.Done()
		close(ended)
		return ctx.Err()
	})
	ctx, cancel := context.WithCancel(t.Context())
	r, err := calls[1].Call(ctx, 1, "wait", nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	<-began
	cancel()
	<-ended
	if _, err := io.ReadAll(r); !errors.Is(err, context.Canceled) {
		t.Errorf("the caller hears %v", err)
	}
}

func TestCodeReachesTheCaller(t *testing.T) {
	calls := two(t)
	calls[0].Handle("coded", func(context.Context, *members.Request, io.Writer) error {
		return errcode.NoSuchBackup.Mark(errors.New("any text"))
	})
	_, err := members.Ask[int](t.Context(), calls[1], 1, "coded", nil)
	if !errors.Is(err, errcode.NoSuchBackup) || err.Error() != "server 1: any text" {
		t.Errorf("got %v with the code %q", err, errcode.Of(err))
	}
}
