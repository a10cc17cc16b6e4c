package tests_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

const positionNode = "/zookeeper/consumers/sink"

// sink is a consumer that records the paths it has accepted, and fails while `down` is set.
type sink struct {
	down, panics bool
	calls        int
	paths        []string
}

func (k *sink) spec(id, path string) custom.Spec {
	return custom.Consumer{ID: id, Path: path, Process: func(_ context.Context, commits []custom.Commit) error {
		k.calls++
		switch {
		case k.panics:
			panic("boom")
		case k.down:
			return errors.New("receiver is down")
		}
		for _, commit := range commits {
			if commit.Gap != nil {
				k.paths = append(k.paths, "gap")
			}
			for _, c := range commit.Changes {
				if c.Path != messages.ConfigPath {
					k.paths = append(k.paths, c.Path)
				}
			}
		}
		return nil
	}}.Spec()
}

func (k *sink) want(t *testing.T, paths []string) {
	t.Helper()
	if !slices.Equal(k.paths, paths) {
		t.Fatalf("processed %d changes, want %d:\n%.300s\n%.300s", len(k.paths), len(paths), fmt.Sprint(k.paths), fmt.Sprint(paths))
	}
}

func createNodes(t *testing.T, c *stagetest.Client, prefix string, n int) (paths []string) {
	t.Helper()
	for i := range n {
		paths = append(paths, fmt.Sprint(prefix, i))
		if code := c.Create(paths[i], "v"); code != messages.ErrOK {
			t.Fatalf("create %s: %v", paths[i], code)
		}
	}
	return paths
}

func progress(s *stagetest.Server, id string) custom.ConsumerStatus {
	status, _ := s.Status(id)
	return *status.Consumer
}

func TestConsumerConformance(t *testing.T) {
	stagetest.Run(t, stagetest.Options{}, new(sink).spec("sink", ""))
}

func TestConsumerSurvivesALongOutage(t *testing.T) {
	k := &sink{down: true}
	s := stagetest.New(t, stagetest.Options{}, k.spec("sink", ""))
	want := createNodes(t, s.Connect(), "/n", 5000) // more than the consumer keeps in memory
	s.Pass(time.Hour)
	status, stats := s.Status("sink")
	p := *status.Consumer
	if status.State != "up" || stats.Failures.Load() != 0 || p.LagTransactions < 5000 || p.LagMs < 3_590_000 ||
		!strings.Contains(p.LastError, "receiver is down") {
		t.Errorf("status during the outage: %+v, %+v", status, p)
	}
	if k.calls < 120 || k.calls > 250 {
		t.Errorf("%d attempts in an hour, want one every 15 to 30 s", k.calls)
	}
	k.down = false
	s.Pass(30 * time.Second)
	k.want(t, want)
	if p := progress(s, "sink"); p.LagTransactions != 0 || p.LagMs != 0 || p.LastError != "" {
		t.Errorf("status after the outage: %+v", p)
	}
}

func TestConsumerResumesAfterARestartOrAPanic(t *testing.T) {
	k := &sink{}
	s := stagetest.New(t, stagetest.Options{}, k.spec("sink", ""))
	want := createNodes(t, s.Connect(), "/before", 3)
	k.panics = true
	want = append(want, createNodes(t, s.Connect(), "/during", 3)...)
	if status, _ := s.Status("sink"); !strings.Contains(status.LastFailure, "boom (while processing the commits from 0x") {
		t.Errorf("last failure: %q", status.LastFailure)
	}
	if err := s.Rebuild(); err != nil {
		t.Fatal(err)
	}
	k.panics = false
	s.Pass(time.Minute)
	k.want(t, want)
}

func TestIdleConsumersWriteNothing(t *testing.T) {
	all, part := &sink{}, &sink{}
	s := stagetest.New(t, stagetest.Options{}, all.spec("all", "/"), part.spec("part", "/n1"))
	c := s.Connect()
	want := createNodes(t, c, "/n", 12)
	c.Hangup()
	s.Pass(5 * time.Minute)
	before := []custom.ConsumerStatus{progress(s, "all"), progress(s, "part")}
	s.Pass(time.Hour)
	if after := []custom.ConsumerStatus{progress(s, "all"), progress(s, "part")}; !slices.Equal(before, after) {
		t.Errorf("the positions moved on an idle server: %+v, then %+v", before, after)
	}
	if before[0].Position != before[1].Position {
		t.Errorf("a position did not pass the transactions outside its subtree: %+v", before)
	}
	all.want(t, want)
	part.want(t, []string{"/n1"})
}

func TestClientsCannotChangeThePosition(t *testing.T) {
	c := stagetest.New(t, stagetest.Options{}, new(sink).spec("sink", "")).Connect()
	if text, code := c.Get(positionNode); code != messages.ErrOK || !strings.HasPrefix(text, "0x") {
		t.Errorf("get: %q, %v", text, code)
	}
	for _, code := range []messages.ErrCode{c.Set(positionNode, "now"), c.Delete(positionNode), c.Create(positionNode+"2", "")} {
		if code != messages.ErrNoAuth {
			t.Errorf("a client's write returned %v", code)
		}
	}
}

// Before the consumer first runs, any client may create nodes below /zookeeper.
func TestConsumerTakesOverNodesThatAClientCreated(t *testing.T) {
	const parent = "/zookeeper/consumers"
	open, own := messages.WorldACL(messages.PermAll), []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: "auth"}}}
	for name, nodes := range map[string][]jute.CreateRequest{
		"private ACL":        {{Path: parent, ACL: own}, {Path: positionNode, Data: []byte("now"), ACL: own}},
		"invalid position":   {{Path: parent, ACL: open}, {Path: positionNode, Data: []byte("never"), ACL: open}},
		"ephemeral parent":   {{Path: parent, ACL: open, Flags: stage.FlagEphemeral}},
		"ephemeral position": {{Path: parent, ACL: open}, {Path: positionNode, Data: []byte("now"), ACL: open, Flags: stage.FlagEphemeral}},
	} {
		t.Run(name, func(t *testing.T) {
			k := &sink{down: true}
			spec := k.spec("sink", "/n0")
			spec.Roles = []stage.Role{stage.RoleFollower}
			s := stagetest.New(t, stagetest.Options{}, spec)
			c := s.Connect()
			if code := c.Login("user", "password"); code != messages.ErrOK {
				t.Fatalf("log in: %v", code)
			}
			for _, r := range nodes {
				if reply, _ := c.Do(messages.OpCreate, r.Append(nil, messages.OpCreate)); reply.Err != messages.ErrOK {
					t.Fatalf("create %s: %v", r.Path, reply.Err)
				}
			}
			spec.Roles[0] = stage.RoleStandalone // enables the consumer in the next pipeline
			if err := s.Rebuild(); err != nil {
				t.Fatal(err)
			}
			c = s.Connect()
			if code := c.Login("user", "password"); code != messages.ErrOK {
				t.Fatalf("log in: %v", code)
			}
			want := createNodes(t, c, "/n", 1)
			if set, del := c.Set(positionNode, "now"), c.Delete(positionNode); set != messages.ErrNoAuth || del != messages.ErrNoAuth {
				t.Errorf("the client's set returned %v, and its delete %v", set, del)
			}
			s.Pass(5 * time.Minute) // the first session expires
			k.down = false
			s.Pass(time.Minute)
			k.want(t, want)
		})
	}
}

func TestOperatorMovesThePosition(t *testing.T) {
	var super *custom.Env // a stage's session ignores ACLs, like the super user
	operator := custom.Spec{ID: "operator", Place: custom.AfterCommit, New: func(env *custom.Env) (custom.Stage, error) {
		super = env
		return custom.StageFunc(func(batch []custom.Item) []custom.Item { return batch }), nil
	}}
	k := &sink{down: true}
	s := stagetest.New(t, stagetest.Options{}, k.spec("sink", ""), operator)
	set := func(text string) {
		super.Set(positionNode, []byte(text), -1, nil)
		s.Settle()
	}
	c := s.Connect()
	poison := createNodes(t, c, "/poison", 1)
	last := super.LastZxid().String()
	want := createNodes(t, c, "/good", 2)
	if text := progress(s, "sink").LastError; !strings.Contains(text, "to "+last) {
		t.Fatalf("the error %q does not name the batch's last zxid %s", text, last)
	}
	k.down = false
	set(last)
	k.want(t, want)

	for _, invalid := range []string{"", "12", "0xffffffffff"} {
		set(invalid)
		if text := progress(s, "sink").LastError; !strings.Contains(text, "invalid position") {
			t.Errorf("position %q: the error is %q", invalid, text)
		}
	}
	k.paths = nil
	set("0x0")
	k.want(t, append(poison, want...))

	for i, reset := range []func(){func() { set("now") }, func() { super.Delete(positionNode, -1, nil); s.Settle() }} {
		k.down, k.paths = true, nil
		createNodes(t, c, fmt.Sprint("/skipped", i), 2)
		k.down = false
		reset()
		k.want(t, nil)
		k.want(t, createNodes(t, c, fmt.Sprint("/later", i), 2))
	}
}

func TestInvalidConsumers(t *testing.T) {
	process := func(context.Context, []custom.Commit) error { return nil }
	for want, c := range map[string]custom.Consumer{
		"either Process or New": {ID: "c"},
		"invalid Path":          {ID: "c", Process: process, Path: "app"},
		"already has this key":  {ID: "c", Process: process, Keys: []custom.Key{{Name: "path"}}},
	} {
		spec := c.Spec()
		if err := spec.Check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
