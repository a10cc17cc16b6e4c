package tests_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
)

// mirror is a consumer that copies /app. It accepts `credit` more batches, and then fails.
type mirror struct {
	credit       int
	nodes, atEnd map[string]string
	start, last  messages.Zxid
	starts, ends int
	gaps         int
	maxBytes     int
}

func (m *mirror) spec(t *testing.T) custom.Spec {
	return custom.Consumer{ID: "sink", Path: "/app", Snapshot: true, Process: func(_ context.Context, commits []custom.Commit) error {
		if m.credit == 0 {
			return errors.New("receiver is down")
		}
		m.credit--
		size := 0
		for _, commit := range commits {
			switch {
			case commit.SnapshotStart:
				m.nodes, m.start, m.starts = map[string]string{}, commit.Zxid, m.starts+1
			case commit.SnapshotEnd:
				m.atEnd, m.ends = maps.Clone(m.nodes), m.ends+1
			case commit.Gap != nil:
				m.gaps++
			}
			m.last = commit.Zxid
			for _, c := range commit.Changes {
				if _, ok := m.nodes[messages.ParentPath(c.Path)]; !ok && commit.Zxid == m.start && c.Path != "/app" {
					t.Errorf("%s precedes its parent", c.Path)
				}
				m.nodes[c.Path], size = string(c.Data), size+len(c.Data)
				if c.Op == messages.OpDelete {
					delete(m.nodes, c.Path)
				}
			}
		}
		m.maxBytes = max(m.maxBytes, size)
		return nil
	}}.Spec()
}

func superuser(s *stagetest.Server) *stagetest.Client {
	return s.ConnectAs(messages.Identity{Scheme: messages.SchemeSuper})
}

// churn makes random writes below /app and records them in model. The values are large, so a snapshot needs several reads of the tree.
func churn(c *stagetest.Client, random *rand.Rand, model map[string]string, writes int) {
	for range writes {
		path := "/app"
		for range random.IntN(4) {
			path += fmt.Sprint("/", random.IntN(4))
		}
		value := fmt.Sprint(random.Int(), strings.Repeat("x", 100<<10))
		_, exists := model[path]
		if exists && random.IntN(3) == 0 && c.Delete(path) == messages.ErrOK {
			delete(model, path)
		} else if (exists && c.Set(path, value) == messages.ErrOK) || c.Create(path, value) == messages.ErrOK {
			model[path] = value
		}
	}
}

func wantCopy(t *testing.T, got, want map[string]string) {
	t.Helper()
	if !maps.Equal(got, want) {
		t.Fatalf("the copy differs in a value or a path:\n%v\n%v", slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want)))
	}
}

func TestSnapshotConsumerConformance(t *testing.T) {
	stagetest.Run(t, stagetest.Options{}, (&mirror{credit: -1}).spec(t))
}

func TestSnapshotIsExactAtItsEndDespiteConcurrentWrites(t *testing.T) {
	for seed := range uint64(2) {
		m, model, random := &mirror{credit: -1}, map[string]string{}, rand.New(rand.NewPCG(seed, 0))
		s := stagetest.New(t, stagetest.Options{}, m.spec(t))
		s.Await("the snapshot of the missing subtree has ended", func() bool { return m.ends == 1 })
		createNodes(t, s.Connect(), "/application", 2)
		churn(s.Connect(), random, model, 120)
		m.credit = 0
		superuser(s).Set(positionNode, "snapshot")
		if p := progress(s, "sink"); !strings.Contains(p.LastError, "troupe cli set "+positionNode+" snapshot") || p.FailingTo != 0 {
			t.Errorf("a failing snapshot must be reported, but not be skippable: %+v", p)
		}
		history := map[messages.Zxid]map[string]string{}
		for c := s.Connect(); m.ends == 1; c = s.Connect() {
			for range 3 {
				churn(c, random, model, 1)
				reply, _ := c.Do(messages.OpSync, []byte{0, 0, 0, 1, '/'})
				history[reply.Zxid] = maps.Clone(model)
			}
			m.credit = 1
			s.Await("the next batch", func() bool { return m.credit == 0 })
		}
		zxids := slices.DeleteFunc(slices.Collect(maps.Keys(history)), func(z messages.Zxid) bool { return z > m.last })
		wantCopy(t, m.atEnd, history[slices.Max(zxids)])
		m.credit = -1
		churn(s.Connect(), random, model, 10)
		s.Pass(time.Minute)
		wantCopy(t, m.nodes, model)
		if m.starts != 2 || m.gaps != 0 || m.maxBytes > 1<<20 {
			t.Errorf("%d snapshots, %d gaps, and a batch of %d bytes", m.starts, m.gaps, m.maxBytes)
		}
	}
}

func TestSnapshotStartsAgainOnlyUntilItHasEnded(t *testing.T) {
	m := &mirror{}
	e := stagetest.NewEnsemble(t, stagetest.Options{Settings: map[string]string{"batch": "2"}}, m.spec(t))
	model := map[string]string{}
	churn(e.Leader().Connect(), rand.New(rand.NewPCG(1, 0)), model, 40)
	for i, change := range []func(){
		func() { e.TransferLeadership(e.Followers()[0]) },
		func() { old := e.Leader(); e.Kill(old); e.Restart(old) },
	} {
		change()
		m.credit = 2
		e.Await("a part of the snapshot", func() bool { return m.credit == 0 })
		if m.starts != i+1 || m.ends != 0 {
			t.Fatalf("%d starts and %d ends after %d leader changes", m.starts, m.ends, i+1)
		}
	}
	m.credit = -1
	e.Await("the end of the snapshot", func() bool { return m.ends == 1 })
	e.Kill(e.Leader())
	e.Pass(time.Minute)
	wantCopy(t, m.nodes, model)
	if m.starts != 2 {
		t.Errorf("%d snapshots, want 2", m.starts)
	}
}

// The leader keeps writing the same text to the position node, so the request must not pass for one of those writes.
func TestSnapshotStartsAgainWhenRequestedInTheMiddle(t *testing.T) {
	m := &mirror{credit: -1}
	s := stagetest.New(t, stagetest.Options{Settings: map[string]string{"batch": "2"}}, m.spec(t))
	s.Connect().Create("/app", "")
	createNodes(t, s.Connect(), "/app/n", 60)
	for step := range 8 {
		admin, starts, ends := superuser(s), m.starts, m.ends
		admin.Set(positionNode, "snapshot")
		s.Await("a part of the snapshot", func() bool { return m.starts > starts && len(m.nodes) > 2*step })
		admin.Set(positionNode, "snapshot")
		s.Pass(time.Minute)
		if m.starts != starts+2 || m.ends == ends {
			t.Fatalf("step %d: %d starts and %d ends, want 2 starts and an end", step, m.starts-starts, m.ends-ends)
		}
	}
}

func TestConsumerWithoutSnapshotWaitsAtThatPosition(t *testing.T) {
	k := &sink{}
	s := stagetest.New(t, stagetest.Options{}, k.spec("sink", ""))
	superuser(s).Set(positionNode, "snapshot")
	createNodes(t, s.Connect(), "/n", 1)
	if p := progress(s, "sink"); !strings.Contains(p.LastError, "invalid position") || len(k.paths) > 0 {
		t.Errorf("processed %v with the status %+v", k.paths, p)
	}
}
