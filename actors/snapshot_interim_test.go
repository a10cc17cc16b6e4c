package actors_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/final"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/snapshot"
)

// quietServer has 1,000 nodes and three regular snapshots, the last of which is current.
type quietServer struct {
	*pipeline
	regular []uint64
}

func newQuietServer(t *testing.T, o pipelineOptions) quietServer {
	o.set = func(o *stage.Options) { o.SnapCount, o.SnapByTreeSize = 20, true }
	s := quietServer{pipeline: newPipeline(t, o)}
	var creates []jute.MultiOp
	for i := range 1000 {
		create := jute.CreateRequest{Path: fmt.Sprint("/n", i), ACL: messages.WorldACL(messages.PermAll)}
		creates = append(creates, jute.MultiOp{Op: messages.OpCreate, Record: create})
	}
	s.multi(creates)
	for range 3 {
		s.write(1)
		s.takeSnapshot()
	}
	s.regular = s.snapshots()
	return s
}

func (s quietServer) multi(ops []jute.MultiOp) {
	c := s.connect(nil)
	if r := c.call(messages.OpMulti, jute.AppendMulti(nil, ops)); r.err != 0 {
		s.t.Fatal(r)
	}
	c.call(messages.OpCloseSession, nil)
	s.settle()
}

func (s quietServer) write(sets int) {
	s.multi(slices.Repeat([]jute.MultiOp{{Op: messages.OpSetData, Record: jute.SetDataRequest{Path: "/n0", Version: -1}}}, sets))
}

func (s quietServer) takeSnapshot() {
	s.rt.System.Root.Send(s.view.Load().Snapshotter, final.TakeSnapshot{Done: func(taken *final.TakenSnapshot, err error) {
		if err != nil {
			s.t.Fatal(err)
		}
		_ = taken.File.Close()
	}})
	s.settle()
}

// snapshots returns their zxids, newest first.
func (s quietServer) snapshots() (zxids []uint64) {
	files, err := snapshot.List(s.disk, s.store.Dir().SnapshotDir)
	if err != nil {
		s.t.Fatal(err)
	}
	for _, f := range files {
		zxids = append(zxids, f.Zxid)
	}
	return zxids
}

func (s quietServer) last() uint64 { return uint64(s.view.Load().LastZxid()) }

// expect checks the snapshots on disk after half a minute.
func (s quietServer) expect(older []uint64, newer ...uint64) {
	s.t.Helper()
	s.pass(30 * time.Second)
	if got, want := s.snapshots(), slices.Concat(newer, older); !slices.Equal(got, want) {
		s.t.Fatalf("the snapshots are %v, want %v", got, want)
	}
}

func TestInterimSnapshotsReplaceEachOtherAndAreLimited(t *testing.T) {
	s := newQuietServer(t, pipelineOptions{})
	s.write(30)
	s.expect(s.regular)
	for range 3 {
		s.write(100)
		s.expect(s.regular, s.last())
	}
	third := s.last()
	s.write(100)
	s.expect(s.regular, third)
	s.pass(time.Hour)
	s.expect(s.regular, s.last())
	s.takeSnapshot() // it has the same name as the interim one
	s.expect(s.regular[:2], s.last())
}

func TestLargeValuesDoNotRaiseTheMinimumForAnInterimSnapshot(t *testing.T) {
	s := quietServer{pipeline: newPipeline(t, pipelineOptions{set: func(o *stage.Options) { o.SnapCount, o.SnapByTreeSize = 100, true }})}
	for i, size := range []int{0, 200_000} {
		create := jute.CreateRequest{Path: fmt.Sprint("/n", i), Data: make([]byte, size), ACL: messages.WorldACL(messages.PermAll)}
		s.multi([]jute.MultiOp{{Op: messages.OpCreate, Record: create}})
	}
	s.takeSnapshot()
	regular := s.snapshots()
	s.write(100)
	s.expect(regular, s.last())
}

func TestInterimSnapshotsDoNotPostponeRegularOnes(t *testing.T) {
	s := newQuietServer(t, pipelineOptions{})
	s.write(1000)
	s.expect(s.regular, s.last())
	s.write(1000)
	s.expect(s.regular[:2], s.last()-1) // before the end of the session
}

func TestReplacedInterimSnapshotStaysWhileHeld(t *testing.T) {
	s := newQuietServer(t, pipelineOptions{})
	release := s.store.Hold()
	s.write(100)
	first := s.last()
	s.expect(s.regular, first)
	s.write(100)
	s.expect(s.regular, s.last(), first)
	release()
	s.expect(s.regular, s.last())
}

func TestInterimSnapshotNeedsSpareSpace(t *testing.T) {
	s := newQuietServer(t, pipelineOptions{disk: disk.NewMemFS()})
	s.write(100)
	snapshots, logs := s.store.Sizes()
	s.disk.Capacity = 2 * (snapshots + logs)
	s.expect(s.regular)
	s.disk.Capacity = 0
	s.expect(s.regular, s.last())
}

func TestInterimSnapshotYieldsToRequests(t *testing.T) {
	var s quietServer
	loadAt := ""
	s = newQuietServer(t, pipelineOptions{wrap: func(name string, inner actor.Actor) actor.Actor {
		if name != stage.NameSnapshotter {
			return inner
		}
		return actor.ReceiveFunc(func(ctx actor.Context) {
			if fmt.Sprintf("%T", ctx.Message()) == loadAt {
				s.rt.Metrics.PacketsReceived.Add(20_000)
			}
			inner.Receive(ctx)
		})
	}})
	s.write(100)
	for _, loadAt = range []string{"final.checkQuiet", "final.nextPortion", "final.nextPortion", "final.nextPortion"} {
		s.expect(s.regular)
	}
	loadAt = ""
	s.expect(s.regular, s.last())
	if n := s.rt.Metrics.SnapshotErrors.Load(); n != 0 {
		t.Errorf("%d snapshots have failed", n)
	}
}

func TestInterimSnapshotDoesNotStartDuringAnother(t *testing.T) {
	var held []any
	hold := false
	s := newQuietServer(t, pipelineOptions{wrap: func(_ string, inner actor.Actor) actor.Actor {
		return actor.ReceiveFunc(func(ctx actor.Context) {
			if hold && fmt.Sprintf("%T", ctx.Message()) == "final.beginSnapshot" {
				held = append(held, ctx.Message())
				return
			}
			inner.Receive(ctx)
		})
	}})
	hold = true
	s.write(100)
	s.expect(s.regular)
	if len(held) != 1 {
		t.Fatalf("%d snapshots have started at the same time", len(held))
	}
	hold = false
	s.rt.System.Root.Send(s.view.Load().Final, held[0])
	s.expect(s.regular, s.last())
}
