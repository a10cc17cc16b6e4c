package actors_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// shortTransactions limits the transaction size so much that closing a session with a few ephemerals takes several transactions.
func shortTransactions(o *stage.Options) { o.Prep.MaxTxn = 1000 }

// longSession opens a session with 40 ephemerals whose paths fill several transactions. The given client watches them.
func (p *pipeline) longSession(watcher *client) *client {
	p.t.Helper()
	c := p.connect(nil)
	for i := range 40 {
		path := fmt.Sprintf("/e%02d%s", i, strings.Repeat("n", 100))
		watcher.ask(messages.OpExists, getRequest(path, true))
		c.ask(messages.OpCreate, createRequest(path, stage.FlagEphemeral))
	}
	p.settle()
	for _, f := range c.take() {
		if f.err != messages.ErrOK {
			p.t.Fatal(f)
		}
	}
	for i := range 40 { // the creates have triggered the watches
		watcher.ask(messages.OpExists, getRequest(fmt.Sprintf("/e%02d%s", i, strings.Repeat("n", 100)), true))
	}
	p.settle()
	watcher.take()
	return c
}

// `gone` checks that the ephemerals were deleted in several transactions and that the watcher received an event for each.
func (p *pipeline) gone(watcher *client) (last messages.Zxid) {
	p.t.Helper()
	zxids := map[messages.Zxid]bool{}
	events := watcher.take()
	for _, f := range events {
		if f.event.Type != messages.EventNodeDeleted {
			p.t.Fatalf("got %v, want the end of a node", f)
		}
		zxids[f.zxid], last = true, f.zxid
	}
	left := 0
	p.view.Load().Tree.Read(func(t *tree.Tree) { left = t.EphemeralCount() })
	if left != 0 || len(events) != 40 || len(zxids) < 4 {
		p.t.Fatalf("%d ephemerals are left, %d events of %d transactions have come", left, len(events), len(zxids))
	}
	return last
}

// closeSession is answered only after all ephemerals of the session are deleted, however many transactions that takes.
func TestLongSessionIsClosed(t *testing.T) {
	for seed := range uint64(20) {
		p := newPipeline(t, pipelineOptions{seed: seed + 1, set: shortTransactions})
		watcher := p.connect(nil)
		c := p.longSession(watcher)
		r := c.call(messages.OpCloseSession, nil)
		if last := p.gone(watcher); r.err != messages.ErrOK || r.zxid != last || !c.peer.Closed() {
			t.Fatalf("seed %d: the answer is %v of %v, the last ephemeral went in %v", seed+1, r, r.zxid, last)
		}
	}
}

// A session expires completely even if prep fails halfway. The next pipeline deletes the remaining ephemerals.
func TestLongSessionExpiresThoughPrepFails(t *testing.T) {
	for seed := range uint64(20) {
		applied, expiring := 0, false
		p := newPipeline(t, pipelineOptions{seed: seed + 1, set: shortTransactions, wrap: panicOn("prep", func(msg any) bool {
			if _, ok := msg.(*messages.Applied); !ok || !expiring {
				return false
			}
			applied++
			return applied == 2
		})})
		c := p.longSession(p.connect(nil))
		expiring = true
		p.pass(30 * time.Second)
		if applied < 3 {
			t.Fatalf("seed %d: prep has heard of %d transactions", seed+1, applied)
		}
		left := 0
		p.view.Load().Tree.Read(func(t *tree.Tree) { left = t.EphemeralCount() })
		if left != 0 {
			t.Fatalf("seed %d: %d ephemerals are left", seed+1, left)
		}
		late := p.dial(c)
		p.settle()
		if len(late.take()) > 0 || !late.Rejected {
			t.Fatalf("seed %d: the session came back", seed+1)
		}
	}
}
