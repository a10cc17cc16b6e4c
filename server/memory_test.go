package server_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestMemoryLimitReachesClientsOfEveryMember(t *testing.T) {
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
