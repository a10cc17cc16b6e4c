package e2e_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/servertest"
)

// awaitResponse repeats a request until it succeeds with a body that contains want.
func awaitResponse(t *testing.T, m *servertest.Member, method, path, want string) {
	t.Helper()
	servertest.Await(t, method+" "+path+" returns "+want, func() error {
		if r := m.HTTP(method, path, ""); r.Status != http.StatusOK || !strings.Contains(r.Body, want) {
			return fmt.Errorf("it returned %d: %.2000s", r.Status, r.Body)
		}
		return nil
	})
}

// callbackStage returns a stage that calls handle for each batch.
func callbackStage(id string, place custom.Place, handle func()) custom.Spec {
	return custom.Spec{ID: id, Place: place, New: func(*custom.Env) (custom.Stage, error) {
		return custom.StageFunc(func(batch []custom.Item) []custom.Item { handle(); return batch }), nil
	}}
}

func TestLeaderLacksARule(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	var fixed atomic.Bool
	e := servertest.Start(t, servertest.Options{Voters: 3, Change: func(m *servertest.Member, o *server.Options) {
		if m.ID != 3 || fixed.Load() { // server 3 usually wins the first election
			o.Stages = []custom.Spec{callbackStage("rule", custom.BeforePrep, func() {})}
		}
	}})
	if e.Leader().ID != 3 {
		awaitResponse(t, e.Members[2], http.MethodPost, "/move-leader?to=3", "")
	}
	r := awaitVerdict(t, e.Members[1], status.Degraded, status.LeaderLacksStage)
	if s := r.Members[0].Facts.Stages; len(s) != 1 || s[0].Place != "before-prep" || s[0].Policy != "refuse" || s[0].State != "off" {
		t.Errorf("the stages of a follower are %+v", s)
	}
	for _, m := range e.Members[1:] {
		awaitResponse(t, m, http.MethodGet, "/metrics", "troupe_ensemble_leader_missing_stages 1\n")
	}
	servertest.Eventually(t, "a member logs the missing stage", func() bool {
		return slices.ContainsFunc(e.Members, func(m *servertest.Member) bool { return strings.Contains(m.Log(), "the leader lacks a stage") })
	})
	fixed.Store(true)
	e.Members[2].Restart()
	awaitVerdict(t, e.Members[1], status.OK, "")
	awaitResponse(t, e.Members[1], http.MethodGet, "/metrics", "troupe_ensemble_stage_differences 0\n")
}

func TestSettingsAreComparedWithoutRevealingThem(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Change: func(m *servertest.Member, o *server.Options) {
		s := callbackStage("rule", custom.BeforePrep, func() {})
		s.Keys = []custom.Key{
			{Name: "secret", Default: "hunter" + strconv.Itoa(m.ID/3)}, {Name: "file", Default: strconv.Itoa(m.ID), PerMember: true},
		}
		o.Stages = []custom.Spec{s}
	}})
	awaitVerdict(t, e.Members[0], status.Degraded, status.StagesDiffer)
	var text string
	servertest.Eventually(t, "the status has the settings of all members", func() bool {
		text = e.Members[0].HTTP(http.MethodGet, "/status", "").Body
		return strings.Contains(text, "stage.rule.secret (one value on servers 1, 2; another on server 3)")
	})
	digests := regexp.MustCompile(`"settings":\{[^}]*secret"`)
	if strings.Contains(text, "hunter") || strings.Contains(text, "stage.rule.file") || digests.MatchString(text) {
		t.Error(text)
	}
}

// A stage that fails on every request is up between requests.
func TestUnstableStageAndItsError(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	var armed atomic.Bool
	s := callbackStage("rule", custom.BeforePrep, func() {
		if armed.Load() {
			panic("hunter2 does not unlock /private/plans")
		}
	})
	s.Keys = []custom.Key{{Name: "token", Default: "hunter2"}}
	e := servertest.Start(t, servertest.Options{Panics: true, Stages: []custom.Spec{s}, Keys: servertest.Keys("admin.viewers=ip:127.0.0.1")})
	c := e.Connect()
	if _, err := c.Create(t.Context(), "/private", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	acl := []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: "ip", ID: "192.0.2.1"}}}
	if _, err := c.SetACL(t.Context(), "/private", acl, -1); err != nil {
		t.Fatal(err)
	}
	armed.Store(true)
	for statusReport(t, e.Members[0]).Members[0].Facts.Stages[0].Failures < 3 {
		if _, err := c.Set(t.Context(), "/", nil, -1); err == nil {
			t.Fatal("a write passed the failing stage")
		}
	}
	awaitResponse(t, e.Members[0], http.MethodGet, "/status", "keeps failing")
	for _, path := range []string{"/status", "/console/api/overview"} {
		text := e.Members[0].HTTP(http.MethodGet, path, "").Body
		if !strings.Contains(text, "requires the role admin") || strings.Contains(text, "unlock") || strings.Contains(text, "plans") {
			t.Errorf("%s: %s", path, text)
		}
	}
}

func TestFailingConsumer(t *testing.T) {
	t.Parallel()
	var fixed atomic.Bool
	hook := custom.Consumer{ID: "hook", Process: func(context.Context, []custom.Commit) error {
		if fixed.Load() {
			return nil
		}
		return errors.New("the receiver is down")
	}}
	e := servertest.Start(t, servertest.Options{Stages: []custom.Spec{hook.Spec()}})
	if _, err := e.Connect().Create(t.Context(), "/a", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	r := awaitVerdict(t, e.Members[0], status.Degraded, status.ConsumerFailing)
	if s := r.Members[0].Facts.Stages[0]; !strings.Contains(s.LastError, "the receiver is down") {
		t.Errorf("the stage is %+v", s)
	}
	fixed.Store(true)
	awaitVerdict(t, e.Members[0], status.OK, "")
}

// Failed, stuck and differing stages must not block the operations that replace them.
func TestBrokenStagesDoNotBlockMaintenance(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	release := make(chan struct{})
	defer close(release)
	broken := func(id string, place custom.Place, hangs bool) custom.Spec {
		return custom.Spec{ID: id, Place: place, Limit: 50 * time.Millisecond, New: func(*custom.Env) (custom.Stage, error) {
			if hangs {
				<-release
			}
			return nil, errors.New("broken")
		}}
	}
	keys := map[string]string{"reconfigEnabled": "true", "members.removeAfter": "1"}
	change := func(m *servertest.Member, o *server.Options) {
		o.Stages = []custom.Spec{broken("prep", custom.BeforePrep, true), broken("proposal", custom.BeforeProposal, false)}
		if m.ID%2 == 0 {
			o.Stages = append(o.Stages, broken("request", custom.BeforeRequest, true), broken("reply", custom.BeforeReply, false))
		}
	}
	e := servertest.Start(t, servertest.Options{Voters: 4, Observers: 1, Keys: keys, Change: change})
	s := e.Members[1]
	awaitVerdict(t, s, status.Degraded, status.StagesDiffer)
	awaitResponse(t, s, http.MethodGet, "/status", "is stuck in a call")
	for _, m := range e.Members {
		for _, probe := range []string{"/livez", "/safe-to-stop"} {
			awaitResponse(t, m, http.MethodGet, probe, "")
		}
		if m.ID%2 != 0 {
			awaitResponse(t, m, http.MethodGet, "/readyz", "")
		} else if r := m.HTTP(http.MethodGet, "/readyz", ""); r.Status != http.StatusServiceUnavailable {
			t.Errorf("server %d refuses all requests, but /readyz returns %v", m.ID, r)
		}
	}
	for _, to := range []int{1, 2} {
		if e.Leader().ID != to {
			awaitResponse(t, s, http.MethodPost, "/move-leader?to="+strconv.Itoa(to), "")
		}
	}
	awaitResponse(t, s, http.MethodPost, "/leave?member=5", "removed")
	e.Members[3].Stop()
	servertest.Await(t, "server 4 is removed", func() error {
		if r := statusReport(t, s); r.Voters != 3 {
			return fmt.Errorf("the findings are %+v", r.Findings)
		}
		return nil
	})
}
