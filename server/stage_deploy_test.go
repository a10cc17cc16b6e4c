package server_test

import (
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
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

// A member whose codec has another path lacks the recorded one.
func TestAMemberWithoutTheCodecRefusesItsValues(t *testing.T) {
	t.Parallel()
	reverse := func(_ string, data []byte) ([]byte, error) {
		slices.Reverse(data)
		return data, nil
	}
	e := servertest.Start(t, servertest.Options{Voters: 3, Stages: []custom.Spec{custom.Codec{
		ID: "reverse", Path: "/secret", New: func(*custom.Env) (encode, decode custom.Transform, err error) { return reverse, reverse, nil },
	}.Spec()}})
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
	if r := leader.HTTP("GET", "/status", ""); !strings.Contains(r.Body, "codec_missing") {
		t.Errorf("the status is %s", r.Body)
	}

	if r := leader.HTTP("POST", "/codecs/reverse/retire", ""); r.Status != http.StatusOK {
		t.Fatal(r)
	}
	must(get())
	must(with.Set(ctx, "/secret", []byte("def"), -1)) // records the codec again
	refused(get())

	must(nil, leader.Server().MoveLeader(ctx, messages.ServerID(lacking.ID)))
	e.AwaitServing()
	refused(leader.Connect().Set(ctx, "/secret", nil, -1))
}
