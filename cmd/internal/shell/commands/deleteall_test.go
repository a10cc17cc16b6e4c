//go:build full

package commands

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

// TestDeleteAllInBatches deletes a tree that needs many requests.
func TestDeleteAllInBatches(t *testing.T) {
	ctx := context.Background()
	c, err := client.Connect(ctx, client.Options{Servers: []string{cmdtest.StartServer(t)}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	env := &Env{Client: c, Out: io.Discard}
	paths := []string{"/t"}
	for i := range 10 {
		paths = append(paths, fmt.Sprintf("/t/%d", i))
		for j := range 30 {
			paths = append(paths, fmt.Sprintf("/t/%d/%d", i, j))
		}
	}
	for _, path := range paths {
		if err := run(ctx, env, "create "+path); err != nil {
			t.Fatal(err)
		}
	}
	if err := run(ctx, env, "deleteall /t -b 7"); err != nil {
		t.Fatal(err)
	}
	if n, err := c.DescendantCount(ctx, "/"); err != nil || n != 3 {
		t.Fatalf("%d nodes left (%v), want the 3 that are always there", n, err)
	}
	stopped, stop := context.WithCancel(ctx)
	stop()
	if err := run(ctx, env, "create /t"); err != nil {
		t.Fatal(err)
	}
	env.Confirm = func(question string) bool {
		if !strings.Contains(question, "Delete 1 node") {
			t.Errorf("the question counts nodes that remain: %s", question)
		}
		return false
	}
	for _, line := range []string{"deleteall /", "delete -r /"} {
		if err := run(ctx, env, line); !errors.Is(err, connect.ErrUnchanged) {
			t.Errorf("%s without consent: %v", line, err)
		}
	}
	if err := run(stopped, env, "deleteall /t"); err == nil || Explain(err) != "Interrupted" {
		t.Fatalf("an interrupted deleteall: %v", err)
	}
}

func TestDeleteCountsUnreadableNodes(t *testing.T) {
	c, err := client.Connect(t.Context(), client.Options{Servers: []string{cmdtest.StartServer(t)}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	env := &Env{Client: c, Out: io.Discard}
	for _, line := range []string{"create /t", "create /t/closed x world:anyone:wa"} {
		if err := run(t.Context(), env, line); err != nil {
			t.Fatal(err)
		}
	}
	for _, line := range []string{"deleteall /", "delete -r /"} {
		var asked string
		env.Confirm = func(question string) bool { asked = question; return false }
		if err := run(t.Context(), env, line); !strings.Contains(asked, "Delete 2 nodes") {
			t.Errorf("%s asks %q: %v", line, asked, err)
		}
	}
}

func TestScriptDeletesAtTheRootOnlyWithForce(t *testing.T) {
	h := newCLIHarness(t)
	h.expect("create /a", "")
	h.env.In = strings.NewReader(`{"format":"troupe-export/1"}` + "\n" + `{"path":"."}` + "\n" + `{"nodes":1}`)
	h.expect("import -skip -delete - /", "pass -f")
	h.env.Contexts = Contexts{Own: connect.Context{Name: "prod", Protected: true}, Sure: []string{"prod"}}
	h.expect("deleteall /", "pass -f")
	h.env.Contexts = Contexts{}
	h.expect("deleteall /", "pass -f")
	h.expect("delete -r /", "pass -f")
	h.expect("delete -r -dry-run /", "nodes")
	h.expect("ls /", "[a, zookeeper]")
	h.expect("deleteall -f /", "")
	h.expect("ls /", "[zookeeper]")
}
