package server_test

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cluster/call"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestMembersCallEachOther calls all members of an ensemble over the channel that admin commands use.
func TestMembersCallEachOther(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 2, Observers: 1})
	for _, m := range e.Members {
		m.Server().Env().Members.Handle("test", func(_ context.Context, r *members.Request, answer io.Writer) error {
			_, err := io.WriteString(answer, strconv.Itoa(10*m.ID+int(r.From)))
			return err
		})
	}
	const dialBackTimeout = 3 * time.Second // has no key, so a retry cannot lengthen it
	for _, m := range e.Members {
		servertest.RetrySlower(t, servertest.Timeout/4, func(time.Duration) error {
			start := time.Now()
			for i, a := range members.AskAll[int](t.Context(), m.Server().Env().Members, "test", nil) {
				if a.Err != nil && time.Since(start) >= dialBackTimeout {
					return fmt.Errorf("%w: %v received %w", servertest.ErrTooSlow, m, a.Err)
				}
				if want := 10*(i+1) + m.ID; a.Err != nil || a.Value != want {
					return fmt.Errorf("%v received %+v, want %d", m, a, want)
				}
			}
			return nil
		})
	}
}

// TestOnlyMembersMayCall makes every registered call from servers that are not members.
func TestOnlyMembersMayCall(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	list := newFounders(t)
	const private = "/private-name"
	list[0].mustWrite(private)
	list[0].mustHave(private)
	target := list[0].env()
	names := target.Members.Names()
	if !slices.Contains(names, "backup") || !slices.Contains(names, "restore") {
		t.Fatalf("the registered calls are %v", names)
	}
	open := []string{"join.enter", "join.look", "members.confirm", "recovery.state", "standing", "status", "status-security", "status-stages"}
	for _, claimed := range []messages.ServerID{0, 77, list[1].env().Members.Self()} {
		calls := members.New(members.Options{Self: claimed})
		root := target.Runtime.System.Root
		self := link.Identity{ID: claimed, Incarnation: 1}
		pid := root.Spawn(call.NewActor(target.Runtime, call.Options{Self: self, Network: link.NewTCP(link.DefaultTCPOptions())}))
		calls.Connect(root, pid)
		for _, name := range names {
			r, err := calls.CallAt(t.Context(), list[0].joinAddress(), name, struct{}{}, nil)
			if err != nil {
				t.Fatal(err)
			}
			response, err := io.ReadAll(r)
			_ = r.Close()
			refused := err != nil && strings.Contains(err.Error(), "accepted only from members") && len(response) == 0
			if refused == slices.Contains(open, name) || strings.Contains(string(response), private) {
				t.Errorf("the call %s from a server that claims the id %d returned %.200q, %v", name, claimed, response, err)
			}
		}
		_ = root.StopFuture(pid).Wait()
	}
}
