package e2e_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/servertest"
)

// stageOf is a stage that is one function.
func stageOf(id string, place custom.Place, policy custom.FailurePolicy, limit time.Duration, f custom.StageFunc) custom.Spec {
	return custom.Spec{
		ID: id, Place: place, Policy: policy, Limit: limit, New: func(*custom.Env) (custom.Stage, error) { return f, nil },
	}
}

func startWithStage(t *testing.T, spec custom.Spec) *servertest.Member {
	t.Helper()
	return servertest.Start(t, servertest.Options{Stages: []custom.Spec{spec}}).Members[0]
}

// stageState asks the admin port how a stage does.
func stageState(t *testing.T, s *servertest.Member, id string) (state string, stuck bool, failure string) {
	t.Helper()
	text := []byte(s.HTTP("GET", "/commands/stages", "").Body)
	var r struct {
		Stages []struct {
			ID          string `json:"id"`
			State       string `json:"state"`
			Stuck       bool   `json:"stuck"`
			LastFailure string `json:"last_failure"`
		} `json:"stages"`
	}
	if err := json.Unmarshal(text, &r); err != nil {
		t.Fatal(err)
	}
	for _, s := range r.Stages {
		if s.ID == id {
			return s.State, s.Stuck, s.LastFailure
		}
	}
	t.Fatalf("the answer has no stage %s: %s", id, text)
	panic("unreachable")
}

// A stage that never returns: the server goes on as the policy says, says so, and when the call comes back at last a new
// instance takes its place. The server stops although the call still hangs.
func TestStageThatBlocksForEver(t *testing.T) {
	t.Parallel()
	for _, policy := range []custom.FailurePolicy{custom.Refuse, custom.PassOn} {
		let, once := make(chan struct{}), sync.Once{}
		blocks := stageOf("blocks", custom.BeforeRequest, policy, 250*time.Millisecond, func(b []custom.Item) []custom.Item {
			if strings.HasPrefix(b[0].Path(), "/block") {
				<-let
			}
			return b
		})
		s := startWithStage(t, blocks)
		ctx := servertest.Context(t)
		c := s.Connect()
		for range 3 { // the first is held until the limit, the others meet a stage that has failed
			_, err := c.Create(ctx, "/block-", nil, client.PersistentSequential)
			if refused := code(err) == messages.ErrSystemError; refused != (policy == custom.Refuse) || !refused && err != nil {
				t.Fatalf("%v: %v", policy, err)
			}
		}
		state, stuck, failure := stageState(t, s, "blocks")
		if state != "failed" || !stuck || !strings.Contains(failure, "stuck") {
			t.Errorf("%v: state %s, stuck %v, %q", policy, state, stuck, failure)
		}
		if policy == custom.Refuse {
			once.Do(func() { close(let) })
			servertest.Eventually(t, "the stage works again", func() bool {
				_, err := c.Create(ctx, "/works-", nil, client.PersistentSequential)
				return err == nil
			})
		}
		s.Stop()
		once.Do(func() { close(let) })
	}
}

func TestStageSettingsAreChecked(t *testing.T) {
	rule := stageOf("test-settings", custom.BeforeRequest, custom.Refuse, 0, func(b []custom.Item) []custom.Item { return b })
	rule.Help = "Does nothing."
	rule.Keys = []custom.Key{{Name: "rate", Kind: custom.KeyWhole, Default: "5", Min: 1, Max: 9, Help: "Requests a second."}}
	custom.Register(rule)
	for _, wrong := range []struct{ keys, want string }{
		{"stages=other", `unknown stage "other"; available stages:`},
		{"stages=test-settings,test-settings", "listed twice"},
		{"stages=test-settings stage.test-settings.rate=10", "allowed: 1 to 9"},
		{"stages=test-settings stage.test-settings.speed=10", "unknown key; valid keys: concurrency, limit, policy, rate"},
		{"stages=test-settings stage.test-settings.policy=maybe", "allowed: refuse, pass"},
		{"stages=test-settings stage.test-settings=1", "stage.<id>.<key>"},
	} {
		keys := map[string]string{}
		for _, pair := range strings.Fields(wrong.keys) {
			key, value, _ := strings.Cut(pair, "=")
			keys[key] = value
		}
		_, _, err := config.Load("", nil, keys)
		if err == nil || !strings.Contains(err.Error(), wrong.want) {
			t.Errorf("%s: %v", wrong.keys, err)
		}
	}
	cfg, _, err := config.Load("", nil, map[string]string{"stages": "test-settings", "stage.test-settings.rate": "7"})
	if err != nil {
		t.Fatal(err)
	}
	if a := cfg.Stages.Active; len(a) != 1 || a[0].Settings.Whole("rate") != 7 || a[0].Limit != custom.DefaultLimit {
		t.Errorf("active: %+v", a)
	}
	var help bytes.Buffer
	if err := config.WriteHelp(&help, nil); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(help.String(), "stage.test-settings.rate") || !strings.Contains(help.String(), "Requests a second.") {
		t.Error("the help doesn't show the stage's keys")
	}
	if _, err := server.New(server.Options{Stages: []custom.Spec{rule, rule}}); err == nil {
		t.Error("two stages may have one ID")
	}
}

// taps notes what each server's stage AfterCommit is shown.
type taps struct {
	mu   sync.Mutex
	seen map[messages.ServerID][]messages.Zxid
	gaps int
}

func (s *taps) stage() custom.Spec {
	return custom.Spec{ID: "tap", Place: custom.AfterCommit, New: func(env *custom.Env) (custom.Stage, error) {
		return &tap{taps: s, server: env.Server}, nil
	}}
}

type tap struct {
	*taps
	server messages.ServerID
}

func (s *tap) Handle(batch []custom.Item) []custom.Item {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range batch {
		s.seen[s.server] = append(s.seen[s.server], batch[i].Zxid())
	}
	return batch
}

func (s *tap) ResumeAfter() messages.Zxid { return s.last(s.server) }

func (s *tap) Gap(_, to messages.Zxid) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.gaps++
}

func (s *taps) last(server messages.ServerID) messages.Zxid {
	s.mu.Lock()
	defer s.mu.Unlock()
	if n := len(s.seen[server]); n > 0 {
		return s.seen[server][n-1]
	}
	return 0
}

// check compares the servers: all have seen the same, up to the end.
func (s *taps) check(t *testing.T, servers int, end messages.Zxid) {
	t.Helper()
	for i := range servers {
		servertest.Eventually(t, "the stage has seen everything", func() bool { return s.last(messages.ServerID(i+1)) >= end })
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, seen := range s.seen {
		for i := 1; i < len(seen); i++ {
			if !seen[i].Follows(seen[i-1]) {
				t.Fatalf("server %d: %v is shown behind %v", id, seen[i], seen[i-1])
			}
		}
		if other := s.seen[1]; len(other) > 0 && seen[0] != other[0] {
			t.Errorf("server %d begins with %v, server 1 with %v", id, seen[0], other[0])
		}
	}
	if s.gaps > 0 {
		t.Errorf("%d gaps", s.gaps)
	}
}

// late is a stage that hands on what it has a moment later.
type late struct {
	env  *custom.Env
	kept []custom.Item
}

func (l *late) Handle(batch []custom.Item) []custom.Item {
	l.kept = append(l.kept, batch...)
	l.env.After(time.Millisecond, func() []custom.Item {
		out := l.kept
		l.kept = nil
		return out
	})
	return nil
}

// everywhere is two stages at each place where something can be held up: one lets everything pass, one takes its time.
func everywhere() (stages []custom.Spec) {
	for i, place := range []custom.Place{custom.BeforeRequest, custom.BeforePrep, custom.BeforeProposal, custom.BeforeReply} {
		stages = append(stages, stageOf(fmt.Sprintf("pass%d", i), place, custom.Refuse, 0, func(b []custom.Item) []custom.Item { return b }))
		stages = append(stages, custom.Spec{
			ID: fmt.Sprintf("late%d", i), Place: place, New: func(env *custom.Env) (custom.Stage, error) { return &late{env: env}, nil },
		})
	}
	return stages
}

// With stages at all places leadership moves while clients write, and none notices; the stages behind the commit see the
// same on all servers.
func TestStagesDuringLeadershipTransfers(t *testing.T) {
	seen := &taps{seen: map[messages.ServerID][]messages.Zxid{}}
	e := servertest.Start(t, servertest.Options{Voters: 3, Stages: append(everywhere(), seen.stage())})
	ctx := servertest.Context(t)
	load := startLoad(t, e, 2)
	for range 3 {
		load.await(50)
		passLeadership(t, e)
	}
	load.await(50)
	load.end()
	c := e.Members[0].Connect()
	stat, err := c.Set(ctx, "/load", nil, -1)
	if err != nil {
		t.Fatal(err)
	}
	seen.check(t, 3, stat.Mzxid)
}

// The same while leaders stop and come back.
func TestStagesSurviveTheirLeader(t *testing.T) {
	seen := &taps{seen: map[messages.ServerID][]messages.Zxid{}}
	e := servertest.Start(t, servertest.Options{Voters: 3, Stages: append(everywhere(), seen.stage())})
	c := e.Connect()
	write := func(n int) (end messages.Zxid) {
		for range n {
			servertest.Eventually(t, "a write", func() bool {
				ctx := servertest.Context(t)
				path, err := c.Create(ctx, "/n-", nil, client.PersistentSequential)
				if err != nil {
					return false
				}
				stat, err := c.Exists(ctx, path)
				end = stat.Czxid
				return err == nil
			})
		}
		return end
	}
	for range 2 {
		write(30)
		leader := e.Leader()
		leader.Stop()
		e.Leader()
		write(30)
		leader.Start()
		e.AwaitServing()
	}
	seen.check(t, 3, write(10))
}

// A stage whose constructor fails is tried again; its policy applies meanwhile.
func TestStageThatCannotBeMade(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	tries := 0
	late := custom.Spec{ID: "late", Place: custom.BeforeRequest, New: func(*custom.Env) (custom.Stage, error) {
		mu.Lock()
		defer mu.Unlock()
		if tries++; tries < 3 {
			return nil, errors.New("its file can't be opened")
		}
		return custom.StageFunc(func(b []custom.Item) []custom.Item { return b }), nil
	}}
	s := startWithStage(t, late)
	c := s.Connect()
	ctx := servertest.Context(t)
	servertest.Eventually(t, "the stage works", func() bool {
		_, err := c.Create(ctx, "/a-", nil, client.PersistentSequential)
		if err != nil && code(err) != messages.ErrSystemError {
			t.Fatal(err)
		}
		return err == nil
	})
	if state, _, failure := stageState(t, s, "late"); state != "up" || !strings.Contains(failure, "can't be opened") {
		t.Errorf("state %s, %q", state, failure)
	}
}

// A stage that is for leaders alone works where the leader is, and lets everything pass elsewhere.
func TestStageFollowsItsRole(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	st := stageOf("leaders", custom.BeforeRequest, custom.Refuse, 0, func(b []custom.Item) []custom.Item {
		for i := range b {
			if b[i].Path() == "/refused" {
				b[i].Refuse(messages.ErrNoAuth)
			}
		}
		return b
	})
	st.Roles = []stage.Role{stage.RoleLeader}
	e := servertest.Start(t, servertest.Options{Voters: 3, Stages: []custom.Spec{st}})
	check := func(time.Duration) (wrong error) {
		leader := e.Leader()
		for _, m := range e.Members {
			_, err := m.Connect().Exists(servertest.Context(t), "/refused")
			want, state := messages.ErrNoNode, "off"
			if m == leader {
				want, state = messages.ErrNoAuth, "up"
			}
			if got, _, _ := stageState(t, m, "leaders"); code(err) != want || got != state {
				wrong = errors.Join(wrong, fmt.Errorf("%v, the leader is %v: %w, the stage is %s", m, leader, code(err), got))
			}
		}
		if now := e.Leader(); now != leader { // a transfer on a loaded machine can take several elections
			return fmt.Errorf("%w: the leader changed from %v to %v during the check", servertest.ErrTooSlow, leader, now)
		}
		return wrong
	}
	for range 2 {
		servertest.RetrySlower(t, time.Second, check)
		e.MakeLeader(e.Follower())
	}
}
