//go:build full

package recipes_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

type poolConfig struct{ Min, Max int }

// watchPoolConfig starts a Value on /config. The returned function checks its next update.
func watchPoolConfig(f *mirrorFixture, opts ...recipes.Option) (*recipes.Value[poolConfig], func(want string)) {
	f.t.Helper()
	ctx, cancel := context.WithCancel(f.ctx)
	defer cancel() // the context must limit only the first read
	v, err := recipes.NewValue[poolConfig](ctx, f.reader.Conn, "/config", opts...)
	f.check(err)
	f.t.Cleanup(v.Close)
	next, stop := iter.Pull2(v.Updates(f.ctx))
	f.t.Cleanup(stop)
	return v, func(want string) {
		f.t.Helper()
		state, err, _ := next()
		f.check(err)
		got := fmt.Sprint(state.Value)
		if !state.Exists {
			got += " missing"
		}
		if state.Err != nil {
			got += " error"
		}
		if state.Stale {
			got += " stale"
		}
		if got != want {
			f.t.Fatalf("got %s (%v), want %s", got, state.Err, want)
		}
	}
}

func TestValueFollowsANodeThatIsMissingAtFirst(t *testing.T) {
	f := newMirrorFixture(t, client.Options{})
	_, expect := watchPoolConfig(f)
	expect("{0 0} missing")
	f.write(opCreate("/config", `{"min": 1, "max": 2}`))
	expect("{1 2}")
	f.write(opSet("/config", `{"max": 3}`))
	expect("{0 3}")
	f.write(opDelete("/config"))
	expect("{0 0} missing")
}

func TestValueKeepsTheLastGoodValue(t *testing.T) {
	f := newMirrorFixture(t, client.Options{})
	f.write(opCreate("/config", `{"min": 1, "max": 2}`))
	v, expect := watchPoolConfig(f)
	expect("{1 2}")
	f.write(opSet("/config", `{"min": 7, "max": "many"}`))
	expect("{1 2} error")
	if err := v.State().Err; !errors.As(err, new(*json.UnmarshalTypeError)) || !strings.Contains(err.Error(), "/config") {
		t.Fatalf("the error is %v", err)
	}
	f.write(opSet("/config", `{"min": 7, "max": 8}`))
	expect("{7 8}")
}

func TestNewValueFailsWithoutAGoodValue(t *testing.T) {
	f := newMirrorFixture(t, client.Options{})
	f.write(opCreate("/broken", "{"), client.CreateOp("/secret", nil, client.CreateOptions{ACL: messages.WorldACL(client.PermWrite)}))
	if _, err := recipes.NewValue[int](f.ctx, f.reader.Conn, "/broken"); !errors.As(err, new(*json.SyntaxError)) {
		t.Errorf("invalid JSON gives %v", err)
	}
	for path, want := range map[string]error{"/secret": client.ErrNoAuth, "relative": client.ErrBadArguments} {
		if _, err := recipes.NewValue[int](f.ctx, f.reader.Conn, path); !errors.Is(err, want) {
			t.Errorf("%s gives %v, want %v", path, err, want)
		}
	}
	f.disconnect()
	ctx, cancel := context.WithCancel(f.ctx)
	cancel()
	if _, err := recipes.NewValue[int](ctx, f.reader.Conn, "/missing"); !errors.Is(err, context.Canceled) {
		t.Errorf("a canceled context gives %v", err)
	}
}

func TestValueUsesTheGivenDecoder(t *testing.T) {
	f := newMirrorFixture(t, client.Options{})
	f.write(opCreate("/config", "1-2"))
	_, expect := watchPoolConfig(f, recipes.WithDecoder(func(data []byte, v any) error {
		c, _ := v.(*poolConfig)
		_, err := fmt.Sscanf(string(data), "%d-%d", &c.Min, &c.Max)
		return err
	}))
	expect("{1 2}")
}

func TestValueIsStaleUntilItHasCaughtUp(t *testing.T) {
	f := newMirrorFixture(t, client.Options{})
	f.write(opCreate("/config", `{"max": 1}`))
	_, expect := watchPoolConfig(f)
	expect("{0 1}")
	f.disconnect()
	expect("{0 1} stale")
	f.write(opDelete("/config"), opCreate("/config", `{"max": 2}`)) // the version is 0 again
	f.reader.Heal()
	expect("{0 2}")

	f.disconnect()
	expect("{0 2} stale")
	f.reader.Expire()
	f.write(opSet("/config", `{"max": 3}`))
	f.reader.Heal()
	expect("{0 3}")
	f.write(opSet("/config", `{"max": 4}`))
	expect("{0 4}")
}

func TestValueRecoversWhenItMayReadAgain(t *testing.T) {
	f := newMirrorFixture(t, client.Options{})
	f.write(opCreate("/config", `{"max": 1}`))
	v, expect := watchPoolConfig(f)
	expect("{0 1}")
	f.disconnect()
	expect("{0 1} stale")
	_, err := f.writer.SetACL(f.ctx, "/config", messages.WorldACL(client.PermAdmin), client.AnyVersion)
	f.check(err)
	f.reader.Heal()
	expect("{0 1} error stale")
	if err := v.State().Err; !errors.Is(err, client.ErrNoAuth) {
		t.Fatalf("the error is %v", err)
	}
	_, err = f.writer.SetACL(f.ctx, "/config", messages.WorldACL(client.PermAll), client.AnyVersion)
	f.check(err)
	expect("{0 1}")
}

func TestSlowValueConsumerSkipsToTheLatestState(t *testing.T) {
	f := newMirrorFixture(t, client.Options{})
	f.write(opCreate("/config", `{}`))
	v, expect := watchPoolConfig(f)
	expect("{0 0}")
	for state, err := range v.Updates(f.ctx) {
		f.check(err)
		if state.Value.Max == 20 {
			break
		}
		f.write(opSet("/config", fmt.Sprintf(`{"max": %d}`, state.Value.Max+1)))
	}
	expect("{0 20}")
}

func TestValueStopsWhenItsConnIsClosed(t *testing.T) {
	f := newMirrorFixture(t, client.Options{})
	f.write(opCreate("/config", `{"max": 1}`))
	v, _ := watchPoolConfig(f)
	var last error
	for _, last = range v.Updates(f.ctx) {
		f.check(f.reader.Conn.Close())
	}
	v.Close()
	if state := v.State(); !errors.Is(last, client.ErrClosed) || !errors.Is(state.Err, client.ErrClosed) || !state.Stale || v.Get().Max != 1 {
		t.Fatalf("the iterator ended with %v, and the state is %+v", last, state)
	}
}
