package clienttest_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log"
	"runtime/pprof"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
	"github.com/troupekeeper/troupe/server/service"
)

func TestExpireEndsTheSessionsOpenedWithOptions(t *testing.T) {
	t.Parallel()
	ensemble := startSteady(t, 3)
	app, observer := ensemble.Dial(t, longSession), ensemble.Dial(t, longSession)
	own, err := client.Dial(t.Context(), "", app.Options())
	check(t, err)
	defer own.Close()
	for _, partitioned := range []bool{false, true} {
		session, err := own.Session(t.Context())
		check(t, err)
		_, err = session.Create(t.Context(), "/own", nil, client.Ephemeral)
		check(t, err)
		if sessionOf(t, app); partitioned {
			app.Partition()
		}
		app.Expire()
		if exists(t, observer, "/own") {
			t.Fatal("the ephemeral node survived the expiry")
		}
		app.Heal()
		if <-session.Done(); !errors.Is(session.Err(), client.ErrSessionExpired) {
			t.Fatalf("the session ended with %v", session.Err())
		}
	}
}

func TestExpireSessionsEndsThoseOfAnotherLibrary(t *testing.T) {
	t.Parallel()
	ensemble := startSteady(t, 3)
	ensemble.Stop((ensemble.Leader() + 1) % 3)
	observer := ensemble.Dial(t, longSession)
	create(t, observer, "/observer", client.Ephemeral)
	conn, events, err := zk.Connect(strings.Split(ensemble.ConnectString(), ","), time.Minute, zk.WithLogger(log.New(io.Discard, "", 0)))
	check(t, err)
	defer conn.Close()
	await := func(state zk.State) {
		for event := range events {
			if event.State == state {
				return
			}
		}
	}
	await(zk.StateHasSession)
	_, err = conn.Create("/own", nil, zk.FlagEphemeral, zk.WorldACL(zk.PermAll))
	check(t, err)
	_, _, watch, err := conn.ExistsW("/absent")
	check(t, err)
	ensemble.ExpireSessions()
	if own, kept := exists(t, observer, "/own"), exists(t, observer, "/observer"); own || !kept {
		t.Fatalf("the expired client's node exists: %v; the test client's node exists: %v", own, kept)
	}
	if event := <-watch; !errors.Is(event.Err, zk.ErrSessionExpired) {
		t.Errorf("the client received %+v, want an expiry", event)
	}
}

func TestExpireSessionsFailsIfOnlyStagesAndTestClientsHaveSessions(t *testing.T) {
	t.Setenv("TROUPE_TEST_SERVERS", "")
	connected := make(chan struct{}, 1)
	idle := func(ctx context.Context, _ *custom.Env, _ *client.Conn) error {
		connected <- struct{}{}
		<-ctx.Done()
		return nil
	}
	stage := custom.Spec{ID: "idle", Help: "Keeps a session.", Place: custom.Service, New: service.Run(idle)}
	message := runFake(func(t testing.TB) {
		ensemble := clienttest.Start(t, 1, clienttest.WithStages(stage))
		<-connected
		ensemble.Dial(t, longSession).Expire()
		ensemble.ExpireSessions()
	})
	if !strings.Contains(string(message), "only test clients have sessions") {
		t.Errorf("got %q", message)
	}
}

func TestCleanupLeavesNoGoroutine(t *testing.T) {
	t.Parallel()
	// A goroutine inherits the labels of its creator, which distinguishes it from those of parallel tests.
	pprof.Do(t.Context(), pprof.Labels("test", "leak-check"), func(context.Context) {
		t.Run("standalone", func(t *testing.T) { injectAllFaults(t, 1) })
		t.Run("ensemble", func(t *testing.T) { injectAllFaults(t, 3) })
	})
	ticker := time.NewTicker(5 * time.Millisecond)
	defer ticker.Stop()
	for deadline := time.Now().Add(20 * time.Second); ; <-ticker.C {
		var profile bytes.Buffer
		check(t, pprof.Lookup("goroutine").WriteTo(&profile, 1))
		if !strings.Contains(profile.String(), "leak-check") {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("goroutines with the label leak-check remain:\n%s", &profile)
		}
	}
}

// injectAllFaults returns with a partitioned client and, in an ensemble, without a quorum.
func injectAllFaults(t *testing.T, members int) {
	ensemble := startSteady(t, members)
	app := ensemble.Dial(t, longSession)
	app.Expire()
	app.DropNextReply()
	exists(t, app, "/")
	ensemble.Restart(ensemble.Leader())
	exists(t, app, "/")
	app.Partition()
	if members > 1 {
		ensemble.Isolate(0)
		ensemble.Restart(0)
		ensemble.Stop(1)
	}
}
