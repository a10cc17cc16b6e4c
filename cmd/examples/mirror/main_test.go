package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// The mirror is killed again and again while the source changes; at the end both are the same.
func TestMirror(t *testing.T) {
	t.Parallel()
	ctx := servertest.Context(t)
	source, target := servertest.Standalone(t, "stages=feed"), servertest.Standalone(t)
	from, to := source.Connect(), target.Connect()
	create := func(path string) {
		if _, err := from.Create(ctx, path, []byte(path), client.Persistent); err != nil {
			t.Fatal(err)
		}
	}
	// What a mirror left that was killed while it copied; the source has deleted it since.
	for _, path := range []string{"/app", "/app/left", "/app/left/below"} {
		if _, err := to.Create(ctx, path, nil, client.Persistent); err != nil {
			t.Fatal(err)
		}
	}
	create("/app")
	for n := range 30 {
		create(fmt.Sprintf("/app/%d", n))
	}
	for life := range 6 {
		inner, kill := context.WithCancel(ctx)
		done := make(chan error, 1)
		go func() {
			m := &mirror{path: "/app", place: "/position", feed: []string{source.AdminAddress()}}
			done <- m.run(inner, source.Address(), target.Address())
		}()
		for n := range 20 {
			create(fmt.Sprintf("/app/%d/%d", life, n))
			if _, err := from.Set(ctx, "/app", []byte(fmt.Sprint(life, n)), -1); err != nil {
				t.Fatal(err)
			}
		}
		if err := from.Delete(ctx, fmt.Sprintf("/app/%d", 29-life), -1); err != nil {
			t.Fatal(err)
		}
		if life == 5 { // this one may finish
			servertest.Eventually(t, "the mirror catches up", func() bool { return listing(t, ctx, from, "/app") == listing(t, ctx, to, "/app") })
		}
		kill()
		<-done
	}
}

// A mirror of the whole tree leaves alone what is the target's own.
func TestMirrorOfTheRoot(t *testing.T) {
	t.Parallel()
	ctx := servertest.Context(t)
	source, target := servertest.Standalone(t, "stages=feed"), servertest.Standalone(t)
	from, to := source.Connect(), target.Connect()
	for c, path := range map[*client.Client]string{from: "/here", to: "/only-there"} {
		if _, err := c.Create(ctx, path, nil, client.Persistent); err != nil {
			t.Fatal(err)
		}
	}
	inner, stop := context.WithCancel(ctx)
	done := make(chan error, 1)
	go func() {
		m := &mirror{path: "/", place: "/position", feed: []string{source.AdminAddress()}}
		done <- m.run(inner, source.Address(), target.Address())
	}()
	has := func(want ...string) func() bool {
		return func() bool {
			names, _, err := to.Children(ctx, "/")
			if err != nil {
				t.Fatal(err)
			}
			slices.Sort(names)
			return slices.Equal(names, want)
		}
	}
	servertest.Eventually(t, "the mirror copies the tree", has("here", "position", "zookeeper"))
	if _, err := from.Create(ctx, "/late", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	servertest.Eventually(t, "the mirror copies the new node", has("here", "late", "position", "zookeeper"))
	stop()
	if err := <-done; !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

// listing is a subtree in words; what is not there is the empty word.
func listing(t *testing.T, ctx context.Context, c *client.Client, path string) string {
	t.Helper()
	data, _, err := c.Get(ctx, path)
	if errors.Is(err, messages.ErrNoNode) {
		return ""
	}
	if err != nil {
		t.Fatalf("reading %s: %v", path, err)
	}
	text := fmt.Sprintf("%s=%s\n", path, data)
	names, _, err := c.Children(ctx, path)
	if err != nil && !errors.Is(err, messages.ErrNoNode) {
		t.Fatalf("reading %s: %v", path, err)
	}
	slices.Sort(names) // servers may answer in any order
	for _, name := range names {
		text += listing(t, ctx, c, path+"/"+name)
	}
	return text
}
