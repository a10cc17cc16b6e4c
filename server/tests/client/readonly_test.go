//go:build full

package client_test

import (
	"context"
	"errors"
	"flag"
	"net"
	"sync/atomic"
	"testing"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

var readOnlyZooKeeper = flag.Bool("readonly-zookeeper", false, "run the test of read-only servers on ZooKeeper instead of Troupe")

func TestReadOnlyClientFindsTheQuorum(t *testing.T) {
	t.Parallel()
	o := servertest.Options{Voters: 3, Keys: servertest.Keys("readonlymode.enabled=true", "4lw.commands.whitelist=srvr")}
	o.Keys["bootstrapExpect"] = "2" // the third voter never starts
	if *readOnlyZooKeeper {
		o.Program, o.Keys["localSessionsEnabled"] = servertest.ZooKeeper(t, "-Dreadonlymode.enabled=true"), "true"
	}
	// A standalone server stands in for the quorum, so that the test needs no partition.
	minority, quorum := servertest.New(t, o), servertest.Start(t, servertest.Options{Program: o.Program})
	lone := minority.Members[0]
	lone.Start()
	lone.AwaitMode("read-only")
	ctx := servertest.Context(t)
	var reachable atomic.Bool
	dial := func(servers string) *client.Conn {
		conn, err := client.Dial(ctx, servers, client.Options{
			ReadOnly: true, Wait: true, Timeout: servertest.Timeout, Auth: []client.Auth{{Scheme: "digest", Auth: []byte("amy:secret")}},
			Dial: func(ctx context.Context, address string) (net.Conn, error) {
				if address != lone.Address() && !reachable.Load() {
					return nil, errors.New("unreachable")
				}
				return minority.Dial(ctx, address)
			},
		})
		mustSucceed(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		return conn
	}
	awaitQuorum := func(conn *client.Conn, repair func()) {
		for change, err := range conn.Watch(ctx, "/", client.WatchOptions{}) {
			mustSucceed(t, err)
			if repair != nil {
				_, err = conn.Create(ctx, "/n", nil, client.Persistent)
				mustFailWith(t, err, client.ErrNotReadOnly)
				repair()
				repair = nil
			} else if change.Type == client.Resync && conn.State() == client.StateSyncConnected {
				break
			}
		}
		_, err := conn.Create(ctx, "/n", nil, client.Persistent)
		mustSucceed(t, err)
	}
	awaitQuorum(dial(lone.Address()+","+quorum.ConnectString()), func() { reachable.Store(true) })
	awaitQuorum(dial(lone.Address()), minority.Members[1].Start) // the client's own server regains its quorum
}
