package server_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/extensions"
	"github.com/troupekeeper/troupe/server/feature/probes"
	"github.com/troupekeeper/troupe/server/internal/systemnode"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestAStartValidatesBuiltInStages(t *testing.T) {
	t.Parallel()
	missing := "stage.audit.file=" + filepath.Join(t.TempDir(), "missing", "audit.log")
	for key, lines := range map[string][]string{
		"stage.schema.root": {"stages=schema", "stage.schema.root=/json-schemas"},
		"stage.audit.file":  {"stages=audit", "stage.audit.policy=refuse", missing},
	} {
		err := servertest.New(t, servertest.Options{Keys: servertest.Keys(lines...)}).Members[0].TryStart()
		if err == nil || !strings.Contains(err.Error(), key) {
			t.Errorf("%v: got %v", lines, err)
		}
	}
}

func TestAFailedStageLeavesMembersReadyForReads(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		ops    []messages.OpCode
		broken []messages.ServerID
		status int // of server 1
	}{
		"all requests":          {nil, []messages.ServerID{1, 2}, http.StatusServiceUnavailable},
		"writes on one member":  {custom.WriteOps(), []messages.ServerID{1}, http.StatusServiceUnavailable},
		"writes on all members": {custom.WriteOps(), []messages.ServerID{1, 2}, http.StatusOK},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var attempts atomic.Int32
			e := servertest.Start(t, servertest.Options{Voters: 2, Stages: []custom.Spec{{
				ID: "rule", Place: custom.BeforeRequest, Filter: func(custom.Settings) custom.Filter { return custom.Filter{Ops: c.ops} },
				New: func(env *custom.Env) (custom.Stage, error) {
					if slices.Contains(c.broken, env.Server) {
						attempts.Add(1)
						return nil, errors.New("the service is down")
					}
					return custom.StageFunc(func(batch []custom.Item) []custom.Item { return batch }), nil
				},
			}}})
			servertest.Eventually(t, "the stage has failed", func() bool { return attempts.Load() > 2 })
			servertest.Eventually(t, "the probe has its result", func() bool {
				r := e.Members[0].HTTP("GET", "/readyz", "")
				return r.Status == c.status && (r.Status == http.StatusOK || strings.Contains(r.Body, "stage rule"))
			})
		})
	}
}

func TestAFailedStageMovesClientsOnlyToABetterVoter(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for name, place := range map[string]custom.Place{"all voters": custom.BeforeRequest, "the leader": custom.BeforePrep} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := servertest.Start(t, servertest.Options{Voters: 2, Observers: 1, Stages: []custom.Spec{{
				ID: "rule", Place: place, Roles: []custom.Role{custom.RoleLeader, custom.RoleFollower},
				Filter: func(custom.Settings) custom.Filter { return custom.Filter{Ops: custom.WriteOps()} },
				New:    func(*custom.Env) (custom.Stage, error) { return nil, errors.New("the service is down") },
			}}})
			e.AwaitLinks()
			awaitPlanned(t, e.Leader(), func(p probes.Planned) bool { return p.Stages == probes.StagesDown })
			awaitPlanned(t, e.Members[2], func(p probes.Planned) bool { return p.Ready })
			if r := e.Leader().HTTP("GET", "/readyz", ""); r.Status != http.StatusOK {
				t.Error(r)
			}
		})
	}
}

// awaitPlanned waits until a member's entry in the plan of a rolling restart satisfies a condition.
func awaitPlanned(t *testing.T, m *servertest.Member, want func(probes.Planned) bool) {
	t.Helper()
	servertest.Eventually(t, "the plan has the state of "+m.String(), func() bool {
		var plan probes.Plan
		err := json.Unmarshal([]byte(m.HTTP("GET", "/restart", "").Body), &plan)
		return err == nil && slices.ContainsFunc(plan.Members, func(p probes.Planned) bool { return int(p.ID) == m.ID && want(p) })
	})
}

func TestAVoterWithoutWeightHasNoStagesToTry(t *testing.T) {
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Keys: servertest.Keys("group.1=1:2:3", "weight.1=0"), Stages: []custom.Spec{{
		ID: "rule", Place: custom.BeforePrep, Policy: custom.PassOn,
		New: func(*custom.Env) (custom.Stage, error) { return nil, errors.New("the service is down") },
	}}})
	awaitPlanned(t, e.Members[0], func(p probes.Planned) bool { return p.Ready && p.Stages == "" })
}

func TestThePlanShowsTheStagesThatALeaderWouldStart(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Keys: servertest.Keys("leaderServes=no"), Stages: []custom.Spec{{
		ID: "rule", Place: custom.BeforePrep, Policy: custom.PassOn,
		New: func(*custom.Env) (custom.Stage, error) { return nil, errors.New("the service is down") },
	}, reversingCodec()}})
	follower := e.Follower()
	awaitPlanned(t, e.Leader(), func(p probes.Planned) bool { return p.Stages == probes.StagesDown })
	awaitPlanned(t, follower, func(p probes.Planned) bool { return p.Stages == probes.StagesUntried })

	e.MakeLeader(follower)
	servertest.Eventually(t, "the status reports the former leader's stage", func() bool {
		return strings.Contains(follower.HTTP("GET", "/status", "").Body, "could not start in an earlier role")
	})
}

// recordedRoots returns the record of the codec reverse.
func recordedRoots(m *servertest.Member) (roots string) {
	for _, c := range extensions.RecordedCodecs(m.Server().Env()) {
		roots += c.Path + " "
	}
	return roots
}

func awaitRecord(t *testing.T, m *servertest.Member, roots string) {
	t.Helper()
	servertest.Eventually(t, "the codec is recorded", func() bool { return recordedRoots(m) == roots })
}

func awaitLacking(t *testing.T, m *servertest.Member) {
	t.Helper()
	board := custom.BoardOf(m.Server().Env().Runtime)
	servertest.Eventually(t, "a voter is known to lack the codec", func() bool { return board.CodecRollout("reverse").Lacking != 0 })
}

func TestACodecIsRecordedWhenAllVotersHaveIt(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	var broken, attempts atomic.Int64
	rule := custom.Spec{ID: "rule", Place: custom.BeforeRequest, New: func(env *custom.Env) (custom.Stage, error) {
		if int64(env.Server) == broken.Load() {
			attempts.Add(1)
			return nil, errors.New("a file is missing")
		}
		return custom.StageFunc(func(batch []custom.Item) []custom.Item { return batch }), nil
	}, Policy: custom.PassOn}
	e := servertest.Start(t, servertest.Options{Voters: 3, Stages: []custom.Spec{rule, reversingCodec()}})
	ctx, first, last := t.Context(), e.Follower(), e.Leader()
	awaitRecord(t, first, "/secret ")
	widen := func(m *servertest.Member) {
		m.Set("stage.reverse.path=/")
		m.Restart()
		e.AwaitServing()
	}
	widen(first)
	e.MakeLeader(first)
	e.AwaitServing()
	awaitLacking(t, first)
	c := first.Connect()
	expectRefusal := func() {
		t.Helper()
		if _, err := c.Create(ctx, "/new", []byte("abc"), client.Persistent); !strings.Contains(fmt.Sprint(err), "finished or undone") {
			t.Errorf("a write in the new subtree returned %v", err)
		}
	}
	expectRefusal()
	if _, err := c.Create(ctx, "/secret", []byte("abc"), client.Persistent); err != nil || recordedRoots(first) != "/secret " {
		t.Errorf("a write in the recorded subtree returned %v, and left the record %q", err, recordedRoots(first))
	}
	for _, m := range e.Members {
		if m != first && m != last {
			widen(m)
		}
	}
	board := custom.BoardOf(first.Server().Env().Runtime)
	servertest.Eventually(t, "the last voter is lacking", func() bool { return int(board.CodecRollout("reverse").Lacking) == last.ID })
	broken.Store(int64(last.ID))
	widen(last)
	servertest.Eventually(t, "the last voter keeps failing", func() bool { return attempts.Load() > 3 })
	expectRefusal()
	broken.Store(0)
	last.Restart()
	awaitRecord(t, first, "/secret / ")
}

func TestANewCodecWithDifferentKeysEncodesNothing(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	codec := reversingCodec()
	codec.Keys = append(codec.Keys, custom.Key{Name: "key"})
	e := servertest.New(t, servertest.Options{Voters: 2, Stages: []custom.Spec{codec}})
	for _, m := range e.Members {
		m.Set(fmt.Sprint("stage.reverse.key=", m.ID))
		if err := m.TryStart(); err != nil {
			t.Fatal(err)
		}
	}
	e.AwaitServing()
	awaitLacking(t, e.Leader())
	if _, err := e.Connect().Create(t.Context(), "/secret", []byte("abc"), client.Persistent); !errors.Is(err, messages.ErrSystemError) {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestAServerWithoutATreeRequiresItsCodecs(t *testing.T) {
	t.Parallel()
	active, err := config.Default().ActiveStages([]custom.Spec{reversingCodec()})
	got := extensions.RequiredCodecs(&feature.Env{Stages: active, View: func() *actors.View { return nil }})
	if err != nil || !slices.Equal(got, []custom.CodecRecord{{ID: "reverse", Path: "/secret"}}) {
		t.Errorf("got %v, %v", got, err)
	}
}

func reversingCodec() custom.Spec {
	reverse := func(_ string, data []byte) ([]byte, error) {
		slices.Reverse(data)
		return data, nil
	}
	return custom.Codec{
		ID: "reverse", Path: "/secret", New: func(*custom.Env) (encode, decode custom.Transform, err error) { return reverse, reverse, nil },
	}.Spec()
}

// Only a server that was already running leaves a retired codec unrecorded, because the operator is about to restart it without the codec.
func TestAStartWithARetiredCodecRecordsItAgain(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Stages: []custom.Spec{reversingCodec()}})
	ctx, first, second := t.Context(), e.Leader(), e.Follower()
	retire := func(to *servertest.Member) int {
		t.Helper()
		e.MakeLeader(to)
		e.AwaitServing()
		if _, err := to.Connect().Create(ctx, "/n", nil, client.PersistentSequential); err != nil { // follows the leader's first writes
			t.Fatal(err)
		}
		return to.HTTP("POST", "/codecs/reverse/retire", "").Status
	}
	awaitRecord(t, first, "/secret ")
	recorded := retire(second)
	if retired := retire(first); recorded != http.StatusOK || retired != http.StatusConflict {
		t.Fatalf("retiring the codec twice returned %d and %d", recorded, retired)
	}
	second.Restart()
	e.AwaitServing()
	e.MakeLeader(second)
	awaitRecord(t, second, "/secret ")
}

// encodedRecord is the body of a request.
type encodedRecord []byte

func (r encodedRecord) Append(dst []byte) []byte { return append(dst, r...) }

// A member whose codec has another path lacks the recorded one.
func TestAMemberWithoutTheCodecRefusesItsValues(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{
		Voters: 3, Stages: []custom.Spec{reversingCodec()}, Keys: servertest.Keys("keeper.compatible=true"),
	})
	ctx, leader, lacking := t.Context(), e.Leader(), e.Follower()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	refused := func(_ any, err error) {
		t.Helper()
		if !errors.Is(err, messages.ErrSystemError) || !strings.Contains(fmt.Sprint(err), "stored by the codec reverse") {
			t.Errorf("got %v, want a refusal", err)
		}
	}
	with := leader.Connect()
	must(with.Create(ctx, "/secret", []byte("abc"), client.Persistent))
	lacking.Set("stage.reverse.path=/other")
	lacking.Restart()
	e.AwaitServing()
	without := lacking.Connect()
	get := func() (any, error) {
		must(nil, without.Sync(ctx, "/"))
		data, _, err := without.Get(ctx, "/secret")
		return data, err
	}
	refused(get())
	refused(without.Set(ctx, "/secret", nil, -1))
	var o client.CreateOptions
	refused(without.Multi(ctx, client.CreateOp("/free", nil, o), client.CreateOp("/secret/a", nil, o)))
	must(without.Create(ctx, "/free", nil, client.Persistent))
	must(without.Exists(ctx, "/secret"))
	refused(without.MultiRead(ctx, client.GetOp("/free"), client.GetOp("/secret")))
	visit := func(*client.Walked) error { return nil }
	refused(nil, without.Walk(ctx, "/", client.WalkOptions{Data: true}, visit))
	must(nil, without.Walk(ctx, "/secret", client.WalkOptions{}, visit))
	send := func(op messages.OpCode, body []byte) error {
		call := without.Send(op, encodedRecord(body))
		if err := call.Wait(ctx); err != nil {
			return fmt.Errorf("%w: %w", err, call.Rejection)
		}
		return nil
	}
	watches := jute.SetWatches{Data: []string{"/secret"}, Exist: []string{"/lock"}, Child: []string{"/"}}
	must(nil, send(messages.OpSetWatches, watches.Append(nil, messages.OpSetWatches)))
	list := jute.ListRequest{Path: []byte("/"), WithData: true}
	refused(nil, send(messages.OpFilteredListWithStats, list.Append(nil, messages.OpFilteredListWithStats)))
	create := jute.CreateRequest{Path: "/secret/a", ACL: messages.WorldACL(messages.PermAll)}
	refused(nil, send(messages.OpCreateIfNotExists, create.Append(nil, messages.OpCreateIfNotExists)))
	servertest.Eventually(t, "the member is not ready", func() bool {
		r := lacking.HTTP("GET", "/readyz", "")
		return r.Status == http.StatusServiceUnavailable && strings.Contains(r.Body, "codec reverse")
	})
	servertest.Eventually(t, "the status reports the missing codec", func() bool {
		return strings.Contains(leader.HTTP("GET", "/status", "").Body, "codec_missing")
	})

	if r := leader.HTTP("POST", "/codecs/reverse/retire", ""); r.Status != http.StatusOK {
		t.Fatal(r)
	}
	must(get())
	awaitLacking(t, leader)
	if _, err := with.Set(ctx, "/secret", nil, -1); !errors.Is(err, messages.ErrSystemError) {
		t.Errorf("a write during the codec's removal returned %v", err)
	}
	table := systemnode.Table{Name: "codecs", Path: messages.CodecsPath + "/reverse"} // this write does not wait for the members
	must(nil, table.Write(ctx, leader.Server().Env(), "127.0.0.1", func([]byte, bool) ([]byte, error) { return []byte("/secret\n"), nil }))
	refused(get())
	if r := lacking.HTTP("GET", "/readyz", ""); r.Status != http.StatusOK {
		t.Errorf("a member that has yet to receive a new codec must stay ready: %v", r)
	}

	e.MakeLeader(lacking)
	e.AwaitServing()
	refused(leader.Connect().Set(ctx, "/secret", nil, -1))
}
