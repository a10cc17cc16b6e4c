package command

import (
	"errors"
	"net/http"
	"runtime"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/cmd/internal/command/limit"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

// runLimit runs troupe limit at a member's client port, or at its admin port on systems that recognize a local user only there.
func runLimit(t *testing.T, m *servertest.Member, args string) string {
	t.Helper()
	port := "--server=" + m.Address()
	if runtime.GOOS != "linux" {
		port = "--admin=" + m.AdminAddress()
	}
	r := cmdtest.Run(t, limit.New(), append(strings.Fields(args), port)...)
	if r.Err != nil {
		t.Fatalf("limit %s: %v", args, r.Err)
	}
	return r.Stdout
}

func awaitLimits(t *testing.T, m *servertest.Member, count string) {
	t.Helper()
	servertest.Eventually(t, count+" limits on "+m.String(), func() bool {
		return strings.Contains(m.HTTP(http.MethodGet, "/metrics", "").Body, "\ntroupe_client_limits "+count+"\n")
	})
}

func awaitDelay(t *testing.T, m *servertest.Member) {
	t.Helper()
	servertest.Eventually(t, "a delay on "+m.String(), func() bool {
		return !strings.Contains(m.HTTP(http.MethodGet, "/metrics", "").Body, "\ntroupe_client_limit_delays_total 0\n")
	})
}

func TestLimitsInAnEnsemble(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 2, Observers: 1})
	one, observer, ctx := e.Members[0], e.Members[2], servertest.Context(t)
	c := observer.Connect()
	runLimit(t, observer, "remove --all")
	if _, _, err := c.Get(ctx, messages.LimitsPath); !errors.Is(err, messages.ErrNoNode) {
		t.Fatalf("removing no limits has created their node: %v", err)
	}
	for _, path := range []string{"/app", messages.LimitsPath} { // a client's node at the reserved path must not prevent limits
		if _, err := c.Create(ctx, path, nil, client.Persistent); err != nil {
			t.Fatal(err)
		}
	}
	runLimit(t, one, "add --path /app --block --for 1h")
	awaitLimits(t, observer, "1")
	var calls []*client.Call
	for version := range int32(8000) { // more than a connection holds; each succeeds only after the previous one
		calls = append(calls, c.Send(messages.OpSetData, &jute.SetDataRequest{Path: "/app", Version: version}))
	}
	awaitDelay(t, observer)
	other := observer.Connect()
	if _, err := other.Set(ctx, messages.LimitsTablePath, nil, -1); !errors.Is(err, messages.ErrNoAuth) {
		t.Errorf("a client writes the limits: %v", err)
	}
	if out := runLimit(t, observer, "list"); !strings.Contains(out, "/app  blocked") {
		t.Errorf("the list is:\n%s", out)
	}
	servertest.Eventually(t, "a note in the status", func() bool {
		return strings.Contains(e.Leader().HTTP(http.MethodGet, "/status", "").Body, "1 limit on clients is in effect")
	})
	select {
	case <-calls[0].Done:
		t.Fatalf("a blocked request has returned %v", calls[0].Err)
	default:
	}
	runLimit(t, one, "add --path /app --rate 6000 --keep-alive")
	if out := runLimit(t, observer, "list"); !strings.Contains(out, "/app  6000/s,keep-alive") {
		t.Errorf("the list is:\n%s", out)
	}
	for i, call := range calls {
		if servertest.Receive(t, "a delayed reply", call.Done); call.Err != nil {
			t.Fatalf("request %d: %v", i, call.Err)
		}
	}
	observer.Restart()
	observer.AwaitServing()
	awaitLimits(t, observer, "1")
	runLimit(t, one, "add --path /app --block --for 1ms")
	awaitLimits(t, observer, "0")
}

func TestLimitsApplyToTheFirstRequestAfterAStart(t *testing.T) {
	t.Parallel()
	m := servertest.Standalone(t)
	runLimit(t, m, "add --path /app --block")
	m.Restart()
	m.AwaitServing()
	call := m.Connect().Send(messages.OpSetData, &jute.SetDataRequest{Path: "/app"})
	awaitDelay(t, m)
	runLimit(t, m, "remove --all")
	if servertest.Receive(t, "the delayed reply", call.Done); !errors.Is(call.Err, messages.ErrNoNode) {
		t.Errorf("the delayed request has returned %v", call.Err)
	}
}

func TestLimitsCannotChangeOnAReadOnlyServer(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 2, Keys: map[string]string{"readonlymode.enabled": "true"}})
	m := e.Members[0]
	e.Members[1].Stop()
	servertest.Eventually(t, "read-only mode", func() bool {
		return strings.Contains(strings.ReplaceAll(m.HTTP(http.MethodGet, "/commands/isro", "").Body, " ", ""), `"read_only":true`)
	})
	r := cmdtest.Run(t, limit.New(), "add", "--path", "/app", "--block", "--admin", m.AdminAddress())
	if r.Err == nil || !strings.Contains(r.Err.Error(), "it has no quorum") {
		t.Errorf("the error is %v", r.Err)
	}
}

func TestLimitsLockOutNoAdmin(t *testing.T) {
	t.Parallel()
	m, ctx := servertest.Standalone(t), servertest.Context(t)
	blocked := m.Connect()
	if _, err := blocked.Create(ctx, "/lock", nil, client.Ephemeral); err != nil {
		t.Fatal(err)
	}
	runLimit(t, m, "add --address 127.0.0.0/8 --block")
	runLimit(t, m, "add --path / --block")
	never := jute.CreateRequest{Path: "/never", ACL: messages.WorldACL(messages.PermAll)}
	call := blocked.Send(messages.OpCreate, client.CreateRecord(messages.OpCreate, never))
	awaitDelay(t, m)
	release, err := blocked.Lease(ctx)
	if err != nil {
		t.Fatalf("a blocked client cannot keep a lock: %v", err)
	}
	release()
	if err := blocked.Close(); err != nil {
		t.Errorf("a blocked client cannot close its session: %v", err)
	}
	if servertest.Receive(t, "the end of the blocked request", call.Done); call.Err == nil {
		t.Error("the blocked request has succeeded")
	}
	runLimit(t, m, "remove --path /") // without any login

	mustRunUser(t, m, "", "secret", "add root --role admin --password-stdin")
	admin := m.Connect(saslLogin("root", "secret"))
	for _, path := range []string{"/lock", "/never"} {
		if _, err := admin.Exists(ctx, path); !errors.Is(err, messages.ErrNoNode) {
			t.Errorf("an admin at the blocked address reads %s: %v", path, err)
		}
	}
	r := cmdtest.Run(t, limit.New(), "add", "--user", "root", "--rate", "1", "--admin", m.AdminAddress())
	if r.Err == nil || !strings.Contains(r.Err.Error(), "no limit applies to admins") || strings.Contains(runLimit(t, m, "list"), "root") {
		t.Errorf("a limit for an admin: %v", r)
	}
	runLimit(t, m, "add --user root --rate 1 --force")
	if out := runLimit(t, m, "remove --all --json"); !strings.Contains(out, `"limits": []`) {
		t.Errorf("after the removal, the limits are %s", out)
	}
}

func TestRateLimitStageShowsNoPassword(t *testing.T) {
	t.Parallel()
	m := servertest.Standalone(t, "stages=ratelimit", "stage.ratelimit.by=identity", "stage.ratelimit.rate=1", "stage.ratelimit.wait=0")
	c := m.Connect(func(o *client.Options) { o.Auth = []client.Auth{{Scheme: "digest", Auth: []byte("hunter2")}} })
	var call *client.Call
	servertest.Eventually(t, "a rejection", func() bool {
		call = c.Send(messages.OpExists, &jute.PathWatch{Path: []byte("/")})
		servertest.Receive(t, "a reply", call.Done)
		return call.Rejection != nil
	})
	if reason := call.Rejection.Reason; !strings.Contains(reason, `"digest:(no user name)"`) {
		t.Errorf("the reason is %s", reason)
	}
}

func TestLimitUsage(t *testing.T) {
	for _, args := range []string{
		"add --block", "add --path /a", "add --path /a --rate 1 --block", "add --path /a --rate 0", "add --path /a --rate NaN",
		"add --path /a --block --for 0s", "remove", "remove --all --path /a",
	} {
		if r := cmdtest.Run(t, limit.New(), strings.Fields(args)...); !errors.As(r.Err, new(cmdline.UsageError)) {
			t.Errorf("limit %s: %v", args, r.Err)
		}
	}
	r := cmdtest.Run(t, limit.New(), "add", "--block", "--user", "a", "--user", "b")
	if r.Err == nil || !strings.Contains(r.Err.Error(), "one value") {
		t.Errorf("two users: %v", r.Err)
	}
}
