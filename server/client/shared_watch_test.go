package client_test

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"testing"
	"testing/synctest"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

func expectChanges(t *testing.T, next func() (client.Change, error, bool), changes ...string) {
	t.Helper()
	for _, want := range changes {
		change, err, _ := next()
		if got := fmt.Sprint(change.Type, " ", change.Path); err != nil || got != want {
			t.Fatalf("got %s (error %v), want %s", got, err, want)
		}
	}
}

func TestCanceledWatchesLeaveNothingAndKeepTheOthers(t *testing.T) {
	runPiped(t, client.Options{}, func(t *testing.T, p *piped) {
		next, stop := iter.Pull2(p.Watch(p.ctx, "/a", client.WatchOptions{}))
		started := p.start(func() error { _, err, _ := next(); return err })
		p.serve(messages.OpAddWatch, messages.ErrOK, nil)
		waitFor(t, started, nil)
		for range 100_000 {
			ctx, cancel := context.WithCancel(p.ctx)
			for _, err := range p.Watch(ctx, "/a", client.WatchOptions{}) {
				if err != nil && !errors.Is(err, context.Canceled) {
					t.Fatal(err)
				}
				cancel()
			}
			cancel()
		}
		if paths, loops := client.SharedWatches(p.Client); paths != 1 || loops != 1 {
			t.Fatalf("the client keeps %d paths and %d loops, want one of each", paths, loops)
		}
		p.expectNothingElse()
		p.conn.event(messages.EventNodeCreated, "/a")
		expectChanges(t, next, "Created /a")
		stop()
		if path := p.serve(messages.OpRemoveWatches, messages.ErrOK, nil); path != "/a" {
			t.Fatalf("the client removes the watch on %s", path)
		}
		synctest.Wait()
		if paths, _ := client.SharedWatches(p.Client); paths != 0 {
			t.Fatalf("the client keeps %d paths", paths)
		}
	})
}

// The fake server behaves like ZooKeeper 3.8, where a path has one watch mode and a recursive watch causes no child events.
func TestWatchesWorkWithOneModePerPath(t *testing.T) {
	c, conn := open(t, newFakeServer(t), client.Options{})
	ctx := testContext(t)
	next, stop := iter.Pull2(c.Watch(ctx, "/a", client.WatchOptions{Children: true, Recursive: true}))
	started := inBackground(func() error { _, err, _ := next(); return err })
	h, _ := conn.expect(messages.OpSetWatches2)
	conn.reply(h.Xid, 1, messages.ErrOK, nil)
	waitFor(t, started, nil)

	read := inBackground(func() error { _, err := c.ExistsW(ctx, "/a"); return err })
	h, body := conn.expect(messages.OpExists)
	if d := jute.NewDecoder(body); jute.DecodePathWatch(&d).Watch {
		t.Fatal("ExistsW sets a watch that would replace the persistent one")
	}
	conn.reply(h.Xid, 1, messages.ErrOK, jute.AppendStat(nil, &messages.Stat{}))
	waitFor(t, read, nil)

	conn.event(messages.EventNodeCreated, "/a/b")
	conn.event(messages.EventNodeDataChanged, "/a")
	expectChanges(t, next, "Created /a/b", "ChildrenChanged /a", "DataChanged /a")
	stop()
	_, body = conn.expect(messages.OpRemoveWatches)
	if d := jute.NewDecoder(body); jute.DecodePathMode(&d).Mode != int32(messages.WatcherAny) {
		t.Fatal("the removal uses a watcher type that older servers do not know")
	}
}

func TestWaitDeletedNoticesARecreationDuringADisconnect(t *testing.T) {
	s := newFakeServer(t)
	c, conn := open(t, s, client.Options{})
	done := inBackground(func() error { return c.WaitDeleted(testContext(t), "/a") })
	for i, op := range []messages.OpCode{messages.OpAddWatch, messages.OpSetWatches2} {
		if i > 0 {
			conn = reconnect(s, conn)
		}
		h, _ := conn.expect(op)
		conn.reply(h.Xid, 9, messages.ErrOK, nil)
		h, _ = conn.expect(messages.OpGetData)
		conn.reply(h.Xid, 9, messages.ErrOK, jute.AppendStat(jute.AppendBuffer(nil, nil), &messages.Stat{Czxid: messages.Zxid(1 + i)}))
	}
	waitFor(t, done, nil)
}
