package e2e_test

import (
	"fmt"
	"testing"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// A session id starts with the server's id. Containers and TTL nodes have owners that start with 128 and 255.
func TestEphemeralsEndWithTheirSessionForEachServerID(t *testing.T) {
	t.Parallel()
	for _, id := range []int{1, 127, 128, 254, 255} {
		t.Run(fmt.Sprint(id), func(t *testing.T) {
			m := servertest.Standalone(t, fmt.Sprint("myid=", id))
			ctx := servertest.Context(t)
			owner := m.Connect()
			_, err := owner.Create(ctx, "/lock", nil, client.Ephemeral)
			mustSucceed(t, err)
			mustSucceed(t, owner.Close())
			_, err = m.Connect().Create(ctx, "/lock", nil, client.Ephemeral)
			mustSucceed(t, err)
		})
	}
}
