//go:build full

package recipes_test

import (
	"context"
	"errors"
	"log/slog"
	"testing"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

// The functions in this file are examples, from which cmd/troupe/manual/go-client.md takes its listings.

func followLimits(ctx context.Context, conn *client.Conn, resizePool func(int)) error {
	type Limits struct{ MaxConnections int }
	limits, err := recipes.NewValue[Limits](ctx, conn, "/config/limits")
	if err != nil {
		return err
	}
	defer limits.Close()
	for state, err := range limits.Updates(ctx) { // or call limits.State() whenever you need the value
		if err != nil {
			return err
		}
		if !state.Exists || state.Err != nil || state.Value.MaxConnections < 1 {
			slog.Warn("no valid limits; keeping the previous ones", "exists", state.Exists, "error", state.Err)
			continue
		}
		resizePool(state.Value.MaxConnections)
	}
	return nil
}

func TestExampleOfValue(t *testing.T) {
	f := newMirrorFixture(t, client.Options{})
	f.write(opCreate("/config", ""), opCreate("/config/limits", `{"maxConnections": 10}`))
	ctx, cancel := context.WithCancel(f.ctx)
	defer cancel()
	err := followLimits(ctx, f.reader.Conn, func(size int) {
		if size == 10 {
			f.write(opSet("/config/limits", `{"maxConnections": 20}`))
		} else if cancel(); size != 20 {
			t.Errorf("the pool has size %d", size)
		}
	})
	if !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
}

// cancelOnWait is a context that ends when its Done method is called for the second time. NewValue calls it once, and Updates calls it
// after the first state has been handled.
type cancelOnWait struct {
	context.Context
	cancel func()
	calls  int
}

func (c *cancelOnWait) Done() <-chan struct{} {
	if c.calls++; c.calls == 2 {
		c.cancel()
	}
	return c.Context.Done()
}

func TestExampleOfValueAppliesNothingWithoutItsNode(t *testing.T) {
	f := newFixture(t)
	ctx, cancel := context.WithCancel(f.ctx)
	defer cancel()
	err := followLimits(&cancelOnWait{Context: ctx, cancel: cancel}, f.dial().Conn, func(size int) { t.Errorf("the pool has size %d", size) })
	f.fails(err, context.Canceled)
}

func followRoutes(ctx context.Context, conn *client.Conn, setRoute func(string, []byte), deleteRoute func(string)) error {
	routes, err := recipes.NewCache(ctx, conn, "/routes")
	if err != nil {
		return err
	}
	defer routes.Close()
	for event, err := range routes.Events(ctx) { // or read from memory with routes.Get and routes.Children
		switch {
		case err != nil:
			return err
		case event.Type == recipes.NodeAdded, event.Type == recipes.NodeUpdated:
			setRoute(event.Node.Path, event.Node.Data)
		case event.Type == recipes.NodeRemoved:
			deleteRoute(event.Node.Path)
		}
	}
	return nil
}

func TestExampleOfCache(t *testing.T) {
	f := newMirrorFixture(t, client.Options{})
	f.write(opCreate("/routes", ""), opCreate("/routes/api", "10.0.0.7"))
	ctx, cancel := context.WithCancel(f.ctx)
	defer cancel()
	deleted := ""
	err := followRoutes(ctx, f.reader.Conn, func(path string, data []byte) {
		if string(data) == "10.0.0.7" {
			f.write(opDelete(path))
		}
	}, func(path string) {
		deleted = path
		cancel()
	})
	if !errors.Is(err, context.Canceled) || deleted != "/routes/api" {
		t.Fatalf("the deleted route is %q, and the error is %v", deleted, err)
	}
}
