package sim

import (
	"bytes"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

type sceneRead func(c *sceneConn) *sceneCall

// readsOfALargeWrite returns reads that each show two of the nodes that pausedWrite changes.
func readsOfALargeWrite() map[string]sceneRead {
	plain := func(op messages.OpCode, r jute.ListRequest) sceneRead {
		return func(c *sceneConn) *sceneCall { return c.send(op, r.Append(nil, op)) }
	}
	multi := func(ops ...jute.MultiOp) sceneRead {
		return func(c *sceneConn) *sceneCall { return c.send(messages.OpMultiRead, jute.AppendMulti(nil, ops)) }
	}
	get := func(path string) jute.MultiOp {
		return jute.MultiOp{Op: messages.OpGetData, Record: jute.PathWatch{Path: []byte(path)}}
	}
	children := jute.ListRequest{Version: jute.ListUnordered, Path: []byte("/p/q"), WithData: true}
	subtree := jute.ListRequest{Version: jute.ListUnordered, Path: []byte("/p"), WithData: true, Recursive: true}
	return map[string]sceneRead{
		"multiRead":             multi(get("/p/q/a"), get("/p/q/b")),
		"children with stats":   plain(messages.OpFilteredListWithStats, children),
		"children with options": plain(messages.OpListWithOptions, children),
		"a subtree":             plain(messages.OpListWithOptions, subtree),
		"a subtree in a multi":  multi(jute.MultiOp{Op: messages.OpListWithOptions, Record: subtree}),
	}
}

// stepsScene returns an ensemble that applies a multi in steps of the given size, and a connection to its leader.
func stepsScene(t *testing.T, stepSize int, linearizable bool) (*scene, *sceneConn) {
	e := newScene(t, 3, func(p *plan) { p.stepSize, p.keeper, p.linearizable = stepSize, true, linearizable })
	writer := e.open(e.begin()[2])
	for _, path := range []string{"/other", "/p", "/p/q", "/p/q/a", "/p/q/b"} {
		writer.create(path).succeeds()
	}
	return e, writer
}

// pausedWrite commits a multi, and calls during while a member has applied only n steps of it. It returns the multi's zxid, and whether
// there are further steps.
func (e *scene) pausedWrite(writer *sceneConn, member *server, n int, during func()) (zxid messages.Zxid, more bool) {
	e.t.Helper()
	e.hooks = append(e.hooks, func(a *recorder, ctx actor.Context) bool {
		if _, ok := ctx.Message().(engine.Continue); !ok || a.s != member || a.kind != stage.NameFinal {
			return false
		}
		n--
		return n == -1
	})
	var ops []jute.MultiOp
	for _, path := range slices.Concat([]string{"/p/q/a"}, slices.Repeat([]string{"/other"}, e.plan.stepSize), []string{"/p/q/b"}) {
		ops = append(ops, jute.MultiOp{Op: messages.OpSetData, Record: jute.SetDataRequest{Path: path, Data: []byte("new"), Version: -1}})
	}
	zxid = writer.send(messages.OpMulti, jute.AppendMulti(nil, ops)).succeeds().zxid
	e.pass(50 * time.Millisecond)
	more, n = n < 0, -1 // long reads have steps too, which are not held
	during()
	e.pass(50 * time.Millisecond)
	if more {
		member.life.rt.System.Root.Send(member.life.newest[stage.NameFinal], engine.Continue{})
	}
	return zxid, more
}

// A read between any two steps of a large write shows all of that write or none of it, and its zxid shows which.
func TestGuardReadBetweenTheStepsOfAWrite(t *testing.T) {
	reads, overtaken := readsOfALargeWrite(), 0
	names := slices.Sorted(maps.Keys(reads))
	atEachMessage(t, func(t *testing.T, n int) bool {
		e, writer := stepsScene(t, 32, false) // a listing that exceeds a step never overtakes
		before, during := map[string]*sceneCall{}, map[string]*sceneCall{}
		for _, name := range names {
			before[name] = reads[name](e.open(e.servers[0])).succeeds()
		}
		zxid, more := e.pausedWrite(writer, e.servers[0], n, func() {
			for _, name := range names {
				during[name] = reads[name](before[name].conn)
			}
		})
		for _, name := range names {
			got, want := during[name].succeeds(), before[name]
			if got.zxid >= zxid {
				want = reads[name](got.conn).succeeds()
			} else {
				overtaken++
			}
			if !bytes.Equal(got.body, want.body) {
				t.Errorf("%s at %v shows a part of the write %v", name, got.zxid, zxid)
			}
		}
		return more
	})
	if overtaken == 0 {
		t.Error("every read has waited for the write")
	}
}

// A linearizable read does not overtake a write that another member has acknowledged.
func TestGuardLinearizableReadBetweenTheStepsOfAWrite(t *testing.T) {
	atEachMessage(t, func(t *testing.T, n int) bool {
		e, writer := stepsScene(t, 1, true)
		reader := e.open(e.servers[0])
		var read *sceneCall
		zxid, more := e.pausedWrite(writer, reader.s, n, func() { read = reader.get("/p/q/b") })
		if read.succeeds().zxid < zxid {
			t.Errorf("the read shows the state at %v, after %v was acknowledged", read.zxid, zxid)
		}
		return more
	})
}

// A client that has been notified of a large write no longer reads the state before it.
func TestGuardReadBetweenTheEventsOfAWrite(t *testing.T) {
	atEachMessage(t, func(t *testing.T, n int) bool {
		e, writer := stepsScene(t, 1, false)
		var watchers []*sceneConn
		for range 20 {
			c, watch := e.open(e.servers[0]), jute.PathWatch{Path: []byte("/p/q/a"), Watch: true}
			c.send(messages.OpGetData, watch.Append(nil)).succeeds()
			watchers = append(watchers, c)
		}
		var reads []*sceneCall
		zxid, more := e.pausedWrite(writer, e.servers[0], n, func() {
			for _, c := range watchers {
				reads = append(reads, c.get("/"))
			}
		})
		for _, read := range reads {
			if read.succeeds().events > 0 && read.zxid < zxid {
				t.Fatalf("a read shows the state at %v, after an event of %v", read.zxid, zxid)
			}
		}
		return more
	})
}
