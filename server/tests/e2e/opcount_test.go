package e2e_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestMntrCountsLikeZooKeeper(t *testing.T) {
	t.Parallel()
	s := servertest.Standalone(t, "extendedTypesEnabled=true")
	mntr := func() map[string]int64 {
		values := map[string]int64{}
		for line := range strings.Lines(s.Word("mntr")) {
			key, value, _ := strings.Cut(strings.TrimSpace(line), "\t")
			values[strings.TrimPrefix(key, "zk_")], _ = strconv.ParseInt(value, 10, 64) // some values are text
		}
		return values
	}
	s.Word("ruok")
	if m := mntr(); m["packets_received"] != 2 || m["packets_sent"] != 1 {
		t.Errorf("during the second word: %d packets received and %d sent", m["packets_received"], m["packets_sent"])
	}
	c, ctx := s.Connect(), servertest.Context(t)
	ttl := client.CreateOptions{Mode: client.PersistentTTL, TTL: time.Hour}
	if _, err := c.Multi(ctx, client.CreateOp("/a", nil, ttl), client.CreateOp("/b", nil, ttl), client.DeleteOp("/a", -1)); err != nil {
		t.Fatal(err)
	}
	_, created := c.Create(ctx, "/c", nil, client.Persistent)
	_, duplicate := c.Create(ctx, "/c", nil, client.Persistent)
	_, multi := c.Multi(ctx, client.DeleteOp("/missing", -1))
	_, _, read := c.Get(ctx, "/missing")
	if created != nil || code(duplicate) != messages.ErrNodeExists || multi == nil || code(read) != messages.ErrNoNode {
		t.Fatal(created, duplicate, multi, read)
	}
	m := mntr()
	for key, want := range map[string]int64{
		"op_count_create_session": 1, "op_count_create": 1, "op_count_multi": 2, "op_count_get_data": 1, "op_count_delete": 0,
		"op_count_total": 5 + m["op_count_ping"], "ttl_node_created_count": 2, "ttl_node_deleted_count": 1,
	} {
		if got, ok := m[key]; !ok || got != want {
			t.Errorf("%s is %d, expected %d", key, got, want)
		}
	}
}
