//go:build full

package client_test

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/clienttest"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestLostReplyToACreateLeavesExactlyOneNode(t *testing.T) {
	t.Parallel()
	c, session := dialKitSession(t, startSteady(t), client.Options{Chroot: "/missing/chroot"})
	for _, mode := range []client.Mode{client.EphemeralSequential, client.PersistentSequential, client.Ephemeral, client.Persistent} {
		ctx, parent := servertest.Context(t), fmt.Sprint("/parents/", mode)
		if err := session.CreateParents(ctx, parent+"/n", client.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
		dropped := c.DropNextReply(messages.OpCreate)
		created, stat, err := session.CreateProtected(ctx, parent+"/id-", []byte("data"), client.CreateOptions{Mode: mode})
		if err != nil {
			t.Fatal(err)
		}
		<-dropped
		names, _, err := session.Children(ctx, parent)
		if err != nil || len(names) != 1 || parent+"/"+names[0] != created || stat.DataLength != 4 {
			t.Fatalf("mode %d: created %s with %+v, but the children are %v: %v", mode, created, stat, names, err)
		}
		dropped = c.DropNextReply(messages.OpDelete)
		if err := session.DeleteGuaranteed(ctx, created); err != nil {
			t.Fatal(err)
		}
		<-dropped
		if _, err := session.Exists(ctx, created); !errors.Is(err, client.ErrNoNode) {
			t.Fatalf("%s after its deletion: %v", created, err)
		}
	}
}

func TestLostReplyToAVersionedSetAppliesItOnce(t *testing.T) {
	t.Parallel()
	c, session := dialKitSession(t, clienttest.Start(t, 1), client.Options{})
	ctx := servertest.Context(t)
	for unique, want := range map[bool]client.Outcome{true: client.OutcomeDone, false: client.OutcomeUnknown} {
		path, read, err := session.CreateStat(ctx, fmt.Sprint("/a/b/", unique), nil, client.CreateOptions{Parents: true})
		if err != nil {
			t.Fatal(err)
		}
		c.DropNextReply(messages.OpSetData)
		_, setErr := session.CompareAndSet(ctx, path, []byte("1"), read, client.SetOptions{UniqueData: unique})
		stat, err := session.Exists(ctx, path)
		if client.OutcomeOf(setErr) != want || (setErr == nil) != unique || err != nil || stat.Version != 1 {
			t.Fatalf("unique data %v: the write returned %v; the version is %d: %v", unique, setErr, stat.Version, err)
		}
	}
}

func TestTooLargeRequestHarmsNoConcurrentWriter(t *testing.T) {
	t.Parallel()
	e := clienttest.Start(t, 1)
	for maxRequest, want := range map[int]client.Outcome{0: client.OutcomeNotSent, -1: client.OutcomeUnknown} {
		_, session := dialKitSession(t, e, client.Options{MaxRequest: maxRequest})
		ctx := servertest.Context(t)
		var writers sync.WaitGroup
		stop := make(chan struct{})
		for range 4 {
			writers.Go(func() {
				for last := false; !last; {
					select {
					case <-stop:
						last = true
					default:
					}
					if _, err := session.Set(ctx, "/", nil, client.AnyVersion); err != nil {
						t.Errorf("a concurrent write failed: %v", err)
						return
					}
				}
			})
		}
		_, err := session.Set(ctx, "/", make([]byte, 2<<20), client.AnyVersion)
		close(stop)
		writers.Wait()
		wantOutcome(t, err, client.ErrTooLarge, want)
	}
}

func TestConnectSendsLargeRequestsToServersThatAcceptThem(t *testing.T) {
	t.Parallel()
	e := clienttest.Start(t, 1, clienttest.WithConfig("jute.maxbuffer", "4194304"))
	ctx := servertest.Context(t)
	c, err := client.Connect(ctx, client.Options{Servers: e.Servers(), Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Abandon()
	if stat, err := c.Set(ctx, "/", make([]byte, 2<<20), client.AnyVersion); err != nil || stat.DataLength != 2<<20 {
		t.Fatalf("stored %d bytes: %v", stat.DataLength, err)
	}
}
