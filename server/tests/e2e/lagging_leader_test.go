package e2e_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// laggingLeader is an ensemble whose leader can be kept from learning of a commit.
type laggingLeader struct {
	*servertest.Ensemble
	dropAcks  atomic.Bool
	dropped   [4]atomic.Uint64 // the zxid of each server's last dropped Ack
	forwarded atomic.Int64     // the number of messages with requests that the leader has received
}

func startLaggingLeader(t *testing.T, keys ...string) *laggingLeader {
	t.Helper()
	l := &laggingLeader{}
	change := func(_ *servertest.Member, o *server.Options) { o.Wrap = l.wrap }
	l.Ensemble = servertest.Start(t, servertest.Options{Voters: 3, Keys: servertest.Keys(keys...), Change: change})
	return l
}

func (l *laggingLeader) wrap(name string, inner actor.Actor) actor.Actor {
	if name == "leader" {
		return actor.ReceiveFunc(func(ctx actor.Context) {
			if _, ok := ctx.Message().(zab.ConfirmLeadership); ok { // on a real link, the Acks precede the replies to this heartbeat
				for id := range l.dropped {
					ctx.Send(ctx.Self(), &messages.Ack{Server: messages.ServerID(id), Zxid: messages.Zxid(l.dropped[id].Swap(0))})
				}
			}
			inner.Receive(ctx)
		})
	}
	if name != "learnerhandler" {
		return inner
	}
	return actor.ReceiveFunc(func(ctx actor.Context) {
		if ack, ok := ctx.Message().(*messages.Ack); ok && l.dropAcks.Load() {
			l.dropped[ack.Server].Store(uint64(ack.Zxid))
			return
		}
		inner.Receive(ctx)
		if _, ok := ctx.Message().(*messages.Requests); ok {
			l.forwarded.Add(1)
		}
	})
}

// createAhead creates a node through a follower's client. The leader commits it only with the next transaction.
func (l *laggingLeader) createAhead(t *testing.T, c *client.Client, path string) messages.Zxid {
	t.Helper()
	leader := l.Leader()
	if err := leader.Connect().Sync(servertest.Context(t), messages.RootPath); err != nil { // the leader commits all earlier writes
		t.Fatal(err)
	}
	l.dropAcks.Store(true)
	defer l.dropAcks.Store(false)
	if _, err := c.Create(servertest.Context(t), path, nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	zxid := c.LastZxid()
	for _, m := range l.Running(leader) {
		servertest.Eventually(t, "the Ack is dropped", func() bool { return l.dropped[m.ID].Load() >= uint64(zxid) })
	}
	if state := leader.Word("srvr"); !strings.Contains(state, fmt.Sprintf("Zxid: %v\n", zxid-1)) {
		t.Fatalf("the leader is not just before %v: %s", zxid, state)
	}
	return zxid
}

func TestLaggingLeaderRestoresAnAnsweredWrite(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for _, by := range []string{"zxid", "time"} {
		t.Run(by, func(t *testing.T) {
			l := startLaggingLeader(t, superDigest)
			follower := l.Follower()
			zxid := l.createAhead(t, follower.Connect(), "/answered")
			at := "at_zxid=" + zxid.String()
			if by == "time" {
				at = fmt.Sprint("at_ms=", time.Now().UnixMilli())
			}
			if r := post(follower, "/restore?"+at, ""); r.Status != http.StatusOK {
				t.Fatalf("restore: %d %s", r.Status, r.Body)
			}
			l.AwaitServing()
			if _, _, err := l.Connect().Get(servertest.Context(t), "/answered"); err != nil {
				t.Errorf("after the restore: %v", err)
			}
		})
	}
}

func TestLaggingLeaderPreviewsAnAnsweredWrite(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	l := startLaggingLeader(t, superDigest)
	follower := l.Follower()
	backup := getAsSuper(follower, "/backup").Body
	l.createAhead(t, follower.Connect(), "/answered")
	if r := post(follower, "/restore?dry_run", backup); r.Status != http.StatusOK || !strings.Contains(r.Body, "/answered") {
		t.Errorf("the dry run omits the node: %d %s", r.Status, r.Body)
	}
}

func TestLaggingLeaderIsNotBehindInLogInfo(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	l := startLaggingLeader(t, "keeper.compatible=true")
	follower := l.Follower()
	zxid := l.createAhead(t, follower.Connect(), "/answered")
	want := fmt.Sprintf("last_committed_log_idx\t%d\nleader_committed_log_idx\t%[1]d\n", uint64(zxid))
	if got := follower.Word("lgif"); !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// While commits stall, the stage must still ask the admission server. Otherwise the policy pass would let the write through unchecked.
func TestLaggingLeaderStillChecksAWrite(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	asked := make(chan struct{}, 1)
	rules := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var write map[string]any
		if json.NewDecoder(r.Body).Decode(&write) == nil && write["version"] == 7.0 {
			asked <- struct{}{}
		}
		fmt.Fprint(w, `{"allowed": true}`)
	}))
	t.Cleanup(rules.Close)
	l := startLaggingLeader(t, "stages=admission", "stage.admission.path=/config", "stage.admission.policy=pass",
		"stage.admission.limit=10s", "stage.admission.url="+rules.URL, "stage.admission.secret="+admissionSecret)
	writer := l.Follower().Connect()
	l.createAhead(t, writer, "/config")
	if _, err := writer.Set(servertest.Context(t), "/config", nil, 7); err == nil || len(asked) == 0 {
		t.Errorf("the write returned %v, and the admission server was asked %d times", err, len(asked))
	}
}

// The rule is the one that the manual recommends for a check of old_value. The leader has taken over in place, with its earlier log.
func TestLaggingLeaderAdmitsAConditionalWrite(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	rules := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var write map[string]any
		err := json.NewDecoder(r.Body).Decode(&write)
		fmt.Fprintf(w, `{"allowed": %v}`, err == nil && write["version"] == write["old_version"])
	}))
	t.Cleanup(rules.Close)
	l := startLaggingLeader(t, "stages=admission", "stage.admission.path=/config", "stage.admission.timeout=30s",
		"stage.admission.url="+rules.URL, "stage.admission.secret="+admissionSecret)
	ctx := servertest.Context(t)
	l.MakeLeader(l.Follower())
	follower := l.Follower()
	writer := follower.Connect()
	other := follower.Connect()
	l.createAhead(t, writer, "/config")
	before := l.forwarded.Load()
	result := make(chan error, 1)
	go func() {
		_, err := writer.Set(ctx, "/config", []byte("new"), 0)
		result <- err
	}()
	servertest.Eventually(t, "the leader has the write", func() bool { return l.forwarded.Load() > before })
	if _, err := other.Create(ctx, "/next", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	if err := <-result; err != nil {
		t.Errorf("a write with the version of an answered write: %v", err)
	}
}
