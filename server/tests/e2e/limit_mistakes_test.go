package e2e_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestMistakesInLimitsAreReported(t *testing.T) {
	t.Parallel()
	m := servertest.Standalone(t) // the stage would reject the invalid lines
	c := m.Connect()
	ctx := servertest.Context(t)
	for _, node := range [][2]string{
		{"/limits", "orders=0,1\nsearch=20/s\nweb=10,000"}, {"/app", ""}, {"/zookeeper/quota/app", ""},
		{"/zookeeper/quota/app/zookeeper_limits", "count=10,000,bytes=-1"}, {"/zookeeper/quota/app/zookeeper_stats", ""},
	} {
		if _, err := c.Create(ctx, node[0], []byte(node[1]), client.Persistent); err != nil {
			t.Fatal(err)
		}
	}
	m.Set("stages=ratelimit", "stage.ratelimit.node=/limits", "stage.ratelimit.wait=0")
	m.Restart()
	c = m.Connect()
	servertest.Eventually(t, "the valid line applies", func() bool {
		_, _, err := c.Get(ctx, "/orders")
		return errors.Is(err, messages.ErrThrottledOp)
	})
	mustContain(t, m.HTTP("GET", "/status", "").Body, "rate_limit_invalid", "line 2 of", "a quota has a thousands separator")
	for path, text := range map[string]string{"/limits": "web=10000", "/zookeeper/quota/app/zookeeper_limits": "count=10000,bytes=-1"} {
		if _, err := c.Set(ctx, path, []byte(text), -1); err != nil {
			t.Fatal(err)
		}
	}
	if body := m.HTTP("GET", "/status", "").Body; strings.Contains(body, "rate_limit_invalid") || strings.Contains(body, "thousands") {
		t.Errorf("the corrected limits are still reported: %s", body)
	}
}
