package client_test

import (
	"context"
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

func TestCallersWaitInOrderAtMaxPending(t *testing.T) {
	withPiped(t, client.Options{MaxPending: 1}, func(t *testing.T, p *piped) {
		ctx, cancel := context.WithCancel(p.ctx)
		abandoned := p.startSet(ctx, "/abandoned", 1)
		h, _ := p.conn.expect(messages.OpSetData)
		canceled := p.startSet(ctx, "/canceled", 1)
		var waiting []<-chan error
		for i := range 5 {
			waiting = append(waiting, p.startSet(p.ctx, fmt.Sprint("/", i), 1))
		}
		cancel()
		wantOutcome(t, <-abandoned, context.Canceled, client.OutcomeUnknown)
		wantOutcome(t, <-canceled, context.Canceled, client.OutcomeNotSent)
		addAuth(t, p.Client, p.conn, "digest", "a:b", messages.ErrOK) // bypasses the limit, which the abandoned request still uses up
		p.conn.reply(h.Xid, 1, messages.ErrOK, statReply(client.Stat{}))
		for i, done := range waiting {
			if path := p.serve(messages.OpSetData, messages.ErrOK, statReply(client.Stat{})); path != fmt.Sprint("/", i) {
				t.Fatalf("request %d is for %s", i, path)
			}
			waitFor(t, done, nil)
		}
	})
}

func TestEndOfSessionReleasesWaitingCallers(t *testing.T) {
	withPiped(t, client.Options{MaxPending: 1}, func(t *testing.T, p *piped) {
		var all []<-chan error
		for range 5 {
			all = append(all, p.startSet(context.Background(), "/n", 1))
			all = append(all, p.start(func() error { return p.Send(messages.OpSync, jute.Path("/")).Wait(context.Background()) }))
		}
		closed := p.start(p.Close) // the server is stalled, so this gives up after its timeout
		for _, done := range all {
			waitFor(t, done, client.ErrClosed)
		}
		waitFor(t, closed, context.DeadlineExceeded)
	})
}

func liveHeap() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

func TestStalledServerBoundsMemory(t *testing.T) {
	data := make([]byte, 512<<10)
	const callers = 500 // 250 MiB in total
	for name, tc := range map[string]struct {
		limit int64
		call  func(p *piped)
	}{
		"waiting callers": {32 << 20, func(p *piped) {
			p.start(func() error { _, err := p.Set(p.ctx, "/n", data, 0); return err })
		}},
		"canceling callers": {8 << 20, func(p *piped) {
			ctx, cancel := context.WithCancel(p.ctx)
			done := p.start(func() error { _, err := p.Set(ctx, "/n", data, 0); return err })
			cancel()
			<-done //nolint:errcheck // the test measures only the memory
		}},
		"Send": {96 << 20, func(p *piped) {
			p.start(func() error { p.Send(messages.OpSetData, &jute.SetDataRequest{Path: "/n", Data: data}); return nil })
		}},
	} {
		t.Run(name, func(t *testing.T) {
			runPiped(t, client.Options{}, func(t *testing.T, p *piped) {
				before := liveHeap()
				for range callers {
					tc.call(p)
				}
				if grown := liveHeap() - before; grown > tc.limit {
					t.Fatalf("the heap grew by %d bytes, want at most %d", grown, tc.limit)
				}
			})
		})
	}
}

func TestSendPipelinesBeyondDefaultMaxPending(t *testing.T) {
	runPiped(t, client.Options{}, func(t *testing.T, p *piped) {
		var last *client.Call
		for range 10 * client.DefaultMaxPending {
			last = p.Send(messages.OpSync, jute.Path("/"))
		}
		select {
		case <-last.Done:
			t.Fatalf("the last request ended with %v although the server has read nothing", last.Err)
		default:
		}
	})
}

func TestSendFromOnEventExceedsTheLimit(t *testing.T) {
	var c *client.Client
	var calls []*client.Call
	onEvent := func(e client.Event) {
		for i := 0; i < 3 && e.Type == messages.EventNodeCreated; i++ {
			calls = append(calls, c.Send(messages.OpSync, jute.Path("/")))
		}
	}
	withPiped(t, client.Options{MaxPending: 1, OnEvent: onEvent}, func(t *testing.T, p *piped) {
		c, calls = p.Client, nil
		p.conn.event(messages.EventNodeCreated, "/n")
		synctest.Wait()
		if len(calls) != 3 {
			t.Fatalf("OnEvent is blocked after %d requests", len(calls))
		}
		for _, call := range calls {
			p.serve(messages.OpSync, messages.ErrOK, nil)
			wantOutcome(t, call.Wait(p.ctx), nil, client.OutcomeDone)
		}
	})
}

func TestReplyToACanceledReadReachesNoOtherCaller(t *testing.T) {
	withPiped(t, client.Options{}, func(t *testing.T, p *piped) {
		ctx, cancel := context.WithCancel(p.ctx)
		var data []byte
		done := p.start(func() (err error) {
			_, _, _ = p.Get(ctx, "/first")
			data, _, err = p.Get(p.ctx, "/second")
			return err
		})
		cancel()
		synctest.Wait()
		p.serve(messages.OpGetData, messages.ErrOK, dataReply("first", client.Stat{}))
		p.serve(messages.OpGetData, messages.ErrOK, dataReply("second", client.Stat{}))
		waitFor(t, done, nil)
		done = p.start(func() error { _, _, err := p.Get(p.ctx, "/third"); return err })
		p.serve(messages.OpGetData, messages.ErrOK, dataReply("third!", client.Stat{}))
		if err := <-done; err != nil || string(data) != "second" {
			t.Fatalf("the caller holds %q; the next read returned %v", data, err)
		}
	})
}

func TestPathsStayBelowTheChroot(t *testing.T) {
	withPiped(t, client.Options{Chroot: "/app"}, func(t *testing.T, p *piped) {
		var created string
		done := p.start(func() (err error) { created, err = p.Create(p.ctx, "/", nil, client.PersistentSequential); return err })
		sent := p.serve(messages.OpCreate, messages.ErrOK, jute.AppendString(nil, "/app/0000000000"))
		if err := <-done; err != nil || sent != "/app/" || created != "/0000000000" {
			t.Fatalf("sent %q, created %q: %v", sent, created, err)
		}
		done = p.start(func() error { return p.Delete(p.ctx, "le", client.AnyVersion) })
		if sent := p.serve(messages.OpDelete, messages.ErrBadArguments, nil); sent != "le" {
			t.Fatalf("a relative path was sent as %q", sent)
		}
		waitFor(t, done, client.ErrBadArguments)
	})
}
