package e2e_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature/clients"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestSubtreesStayWithinTheACLs uses watches, because their count does not depend on timing.
func TestSubtreesStayWithinTheACLs(t *testing.T) {
	t.Parallel()
	p, c := openWithRoles(t)
	createWithACL(t, c, "/closed", "", creatorOnly)
	for _, path := range []string{"/closed/secret-1", "/closed/secret-2", "/deleted/secret-3"} {
		if _, err := c.ExistsW(t.Context(), path); !errors.Is(err, messages.ErrNoNode) {
			t.Fatal(err)
		}
	}
	const route = "/sessions?group=path&by=watches"
	text := p.textAs("olga", route)
	var got clients.Subtrees
	if err := json.Unmarshal([]byte(text), &got); err != nil {
		t.Fatal(text)
	}
	if strings.Contains(text, "secret") || got.Hidden != 3 || got.Total.Watches != 3 || len(got.Subtrees) != 2 ||
		got.Subtrees[0] != (clients.Subtree{Path: "/closed", Watches: 2}) {
		t.Errorf("an operator sees %s", text)
	}
	if text := p.textAs("ann", route+"&path=/closed"); !strings.Contains(text, "/closed/secret-2") || strings.Contains(text, "deleted") {
		t.Errorf("the owner sees %s", text)
	}
	for query, want := range map[string]string{
		"&path=/closed/secret-1": "may not be listed", "&path=/closed/guess": "may not be listed", "&path=a": "invalid path",
		"&depth=0": "invalid depth", "&depth=11": "invalid depth", "&user=none": "cannot be combined",
	} {
		if text := p.textAs("olga", route+query); !strings.Contains(text, want) {
			t.Errorf("%s: got %s, want %s", query, text, want)
		}
	}
}

func TestSubtreesAreSummedOverAllMembers(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3})
	ctx, stop := context.WithCancel(t.Context())
	var readers sync.WaitGroup
	defer readers.Wait()
	defer stop()
	for _, m := range e.Members {
		c := m.Connect()
		if _, err := c.ExistsW(ctx, "/app/config"); !errors.Is(err, messages.ErrNoNode) {
			t.Fatal(err)
		}
		readers.Go(func() {
			tick := time.NewTicker(20 * time.Millisecond)
			defer tick.Stop()
			for ; ctx.Err() == nil; <-tick.C {
				_, _, _ = c.Get(ctx, fmt.Sprintf("/app/reader-%d/x", m.ID))
			}
		})
	}
	awaitConsole(t, e.Members[0], "clients?group=path", func(l clients.Subtrees) bool {
		return len(l.Subtrees) == 5 && len(l.Missing) == 0 && l.Subtrees[0].Path == "/app" && l.Subtrees[0].Watches == 3 &&
			l.Subtrees[3].Requests > 0 && l.Subtrees[3].BytesOut > 0 && l.Subtrees[4] == clients.Subtree{Path: "/app/config", Watches: 3}
	})
	stop()
	e.Members[2].Stop()
	awaitConsole(t, e.Members[0], "clients?group=path", func(l clients.Subtrees) bool {
		return len(l.Missing) == 1 && l.Missing[0].Member == 3
	})
}
