package server_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"
	"weak"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestMemoryLimitReachesClientsOfEveryMember(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 2, Keys: servertest.Keys("maxTreeMemory=1MiB", "keeper.compatible=true")})
	ctx, value := t.Context(), make([]byte, 100<<10)
	first := e.Members[0].Connect()
	var err error
	for n := 0; err == nil && n < 20; n++ {
		_, err = first.Create(ctx, fmt.Sprint("/n", n), value, client.Persistent)
	}
	for _, m := range e.Members {
		c := m.Connect()
		_, err := c.Create(ctx, "/more", value, client.Persistent)
		if !errors.Is(err, client.ErrQuotaExceeded) || !strings.Contains(err.Error(), "maxTreeMemory") {
			t.Errorf("a create at the limit: %v", err)
		}
		grow := client.CreateOp("/more", value, client.CreateOptions{})
		_, err = c.Multi(ctx, grow)
		if !errors.Is(err, client.ErrQuotaExceeded) || !strings.Contains(err.Error(), "maxTreeMemory") {
			t.Errorf("a multi at the limit: %v", err)
		}
		foreign := m.Connect(func(o *client.Options) { o.NoReasons = true })
		if _, err = foreign.Multi(ctx, grow); !errors.Is(err, messages.ErrBadArguments) {
			t.Errorf("the multi of a ZooKeeper client at the limit: %v", err)
		}
		// One of Keeper's operations identifies the client as ClickHouse, whatever its result.
		_ = c.Send(messages.OpTryRemove, &jute.PathVersion{Path: "/missing", Version: -1}).Wait(ctx)
		if _, err = c.Multi(ctx, grow); !errors.Is(err, messages.ErrOutOfMemory) {
			t.Errorf("ClickHouse's multi at the limit: %v", err)
		}
	}
	if err := first.Delete(ctx, "/n0", -1); err != nil {
		t.Fatal(err)
	}
	if _, err := first.Create(ctx, "/more", value[:50<<10], client.Persistent); err != nil {
		t.Errorf("a create after a delete: %v", err)
	}
}

func TestStatusAndLogNameTheClientThatLeaksWatches(t *testing.T) {
	t.Parallel()
	m := servertest.Standalone(t, "maxClientMemory=1MiB", "admin.admins=ip:127.0.0.0/8")
	c := m.Connect()
	var call *client.Call
	for n := 0; n < 100 && (call == nil || errors.Is(call.Err, messages.ErrNoNode)); n++ {
		call = c.Send(messages.OpExists, &jute.PathWatch{Path: fmt.Appendf(nil, "/%020000d", n), Watch: true})
		_ = call.Wait(t.Context()) // the result is in the call
	}
	if !errors.Is(call.Err, client.ErrQuotaExceeded) || call.Rejection == nil || !strings.Contains(call.Rejection.Reason, "maxClientMemory") {
		t.Fatalf("the last watch: %v, %v", call.Err, call.Rejection)
	}
	session, _ := c.Session()
	named := fmt.Sprintf("(session %v) has watches", session)
	if body := m.HTTP(http.MethodGet, "/status", "").Body; !strings.Contains(body, "watch_memory_full") || !strings.Contains(body, named) {
		t.Errorf("the status does not name the client: %s", body)
	}
	if body := m.HTTP(http.MethodGet, "/metrics", "").Body; !strings.Contains(body, "\ntroupe_watch_memory_bytes 5") { // about 512 KiB
		t.Errorf("the metrics lack the memory of the watches: %s", body)
	}
	m.AwaitLog(named)
}

func TestUndeleteWorksWhileNewSessionsAreRefused(t *testing.T) {
	t.Parallel()
	m := servertest.Standalone(t, "maxClientMemory=1MiB", "maxClientCnxns=0", "admin.admins=ip:127.0.0.0/8", "maxSessionTimeout=600000")
	c := m.Connect()
	if _, err := c.Create(t.Context(), "/gone", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	if err := c.Delete(t.Context(), "/gone", -1); err != nil {
		t.Fatal(err)
	}
	for n := 0; ; n++ {
		if _, err := servertest.DialWire(t, m.Address()).Open(10 * time.Minute); errors.Is(err, os.ErrDeadlineExceeded) {
			t.Fatalf("session %d: %v", n, err)
		} else if err != nil {
			break
		}
		if n == 100 {
			t.Fatal("the server has refused no session")
		}
	}
	if r := m.HTTP(http.MethodPost, "/undelete?path=/gone", ""); !strings.Contains(r.Body, `"finished":true`) {
		t.Errorf("%d %s", r.Status, r.Body)
	}
}

func TestRestoreReleasesThePreviousTree(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 2, Keys: servertest.Keys(superDigest)})
	var trees []weak.Pointer[tree.Tree]
	for _, m := range e.Members {
		m.Connect()
		trees = append(trees, weak.Make(m.Server().Env().View().Tree.Own()))
		operator, err := net.Dial("tcp", m.Address()) // such a connection stays open during a restore
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = operator.Close() })
		login := []byte(jute.OperatorMarker + "\x00\x00\x00\x00")
		if _, err := operator.Write(login); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadFull(operator, login); err != nil {
			t.Fatal(err)
		}
	}
	if r := post(e.Members[0], "/restore", get(e.Members[0], "/backup").Body); r.Status != http.StatusOK {
		t.Fatalf("%d %s", r.Status, r.Body)
	}
	for i, old := range trees {
		servertest.Eventually(t, fmt.Sprintf("the previous tree of %v to be freed", e.Members[i]), func() bool {
			runtime.GC()
			return old.Value() == nil
		})
	}
}
