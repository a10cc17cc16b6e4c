package tests_test

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
)

func TestConsumerReceivesPlainValuesOnRequest(t *testing.T) {
	for plain, want := range map[string][]string{"true": {"in", "out", "last"}, "false": {"b:a:in", "out", "b:a:last", "b:a:corrupt"}} {
		var got []string
		spec := custom.Consumer{ID: "sink", Process: func(_ context.Context, commits []custom.Commit) error {
			for _, commit := range commits {
				for _, c := range commit.Changes {
					if !messages.HasPathPrefix(c.Path, messages.SystemPath) {
						got = append(got, string(c.Data))
					}
				}
			}
			return nil
		}}.Spec()
		o := stagetest.Options{Settings: map[string]string{"plainValues": plain}}
		s := stagetest.New(t, o, prefixCodec("a", "a:"), prefixCodec("b", "b:"), spec)
		c := s.Connect()
		if code := c.Multi(stagetest.CreateOp("/app", "in"), stagetest.CreateOp("/apps", "out")); code != messages.ErrOK {
			t.Fatal(code)
		}
		c.Set("/app", "last")
		c.Set("/app", "corrupt")
		s.Await("the commits, or the error of the last one", func() bool {
			status, _ := s.Status("sink")
			return len(got) == 4 || strings.Contains(status.Consumer.LastError, "stage a failed to decode /app")
		})
		if !slices.Equal(got, want) {
			t.Errorf("plainValues=%s: got %q, want %q", plain, got, want)
		}
	}
}

// aheadClock is a clock that the code of a stage can advance.
type aheadClock struct {
	engine.Clock
	aheadUs atomic.Int64
}

func (c *aheadClock) MonoUs() int64 { return c.Clock.MonoUs() + c.aheadUs.Load() }

// identityCodec returns a codec of /app that calls onNew for each instance, and onDecode for each value that it decodes.
func identityCodec(onNew func(*custom.Env), onDecode func()) custom.Spec {
	return custom.Codec{ID: "codec", Path: "/app", New: func(env *custom.Env) (encode, decode custom.Transform, _ error) {
		onNew(env)
		encode = func(_ string, data []byte) ([]byte, error) { return data, nil }
		decode = func(_ string, data []byte) ([]byte, error) { onDecode(); return data, nil }
		return encode, decode, nil
	}}.Spec()
}

func TestSlowCodecShortensTheBatchesOfAConsumer(t *testing.T) {
	clock, down, got, largest := &aheadClock{}, true, "", 0
	sink := custom.Consumer{ID: "sink", PlainValues: true, New: func(env *custom.Env) (custom.ProcessFunc, error) {
		clock.Clock, env.Clock = env.Clock, clock
		return func(_ context.Context, commits []custom.Commit) error {
			if down {
				return errors.New("the receiver is down")
			}
			before := len(got)
			for _, commit := range commits {
				for _, c := range commit.Changes {
					if c.Path == "/app" {
						got += string(c.Data)
					}
				}
			}
			largest = max(largest, len(got)-before)
			return nil
		}, nil
	}}.Spec()
	s := stagetest.New(t, stagetest.Options{}, identityCodec(func(*custom.Env) {}, func() { clock.aheadUs.Add(4e6) }), sink)
	c := s.Connect()
	c.Create("/app", "a")
	for _, value := range "bcdefg" {
		c.Set("/app", string(value))
	}
	_, stats := s.Status("sink")
	failures := stats.Failures.Load()
	down = false
	s.Pass(time.Minute)
	if got != "abcdefg" || largest != 2 || stats.Failures.Load() != failures {
		t.Errorf("got %q in batches of up to %d values, with %d further failures", got, largest, stats.Failures.Load()-failures)
	}
}

// idleService returns a service that only calls onNew.
func idleService(onNew func(*custom.Env)) custom.Spec {
	return custom.Spec{ID: "idle", Place: custom.Service, New: func(env *custom.Env) (custom.Stage, error) {
		onNew(env)
		return custom.StageFunc(func(batch []custom.Item) []custom.Item { return batch }), nil
	}}
}

func TestCallbacksOfACodecDoNotOverlapPlain(t *testing.T) {
	var caller, codec *custom.Env
	var inCallback atomic.Bool
	s := stagetest.New(t, stagetest.Options{}, idleService(func(env *custom.Env) { caller = env }),
		identityCodec(func(env *custom.Env) { codec = env }, func() {
			if inCallback.Load() {
				t.Error("the codec decodes during its callback")
			}
		}))
	s.Settle()
	plain := func() {
		if _, err := caller.Plain("/app", nil); err != nil {
			t.Error(err)
		}
	}
	plain() // creates the instance
	var calls sync.WaitGroup
	callbacks := 0
	callback := func() []custom.Item {
		callbacks++
		inCallback.Store(true)
		defer inCallback.Store(false)
		calls.Go(plain)
		for range 100 {
			runtime.Gosched()
		}
		return nil
	}
	codec.Run(callback)
	codec.Create("/node", nil, 0, func(custom.Answer) []custom.Item { return callback() })
	s.Await("both callbacks", func() bool { return callbacks == 2 })
	calls.Wait()
}

func TestCodecOrderNamesAPlaceThatCannotWork(t *testing.T) {
	codec := prefixCodec("codec", "")
	codec.Place = custom.BeforeRequest
	rule := ruleAt(custom.BeforePrep, "/", nil)
	rule.Keys = []custom.Key{{Name: "plainValues", Kind: custom.KeyBool, Default: "true"}}
	first, ruleErr := rule.Configure(nil)
	second, codecErr := codec.Configure(nil)
	_, err := custom.WithDecoders([]custom.Active{first, second})
	if ruleErr != nil || codecErr != nil || err == nil || !strings.Contains(err.Error(), "give the codec the Place BeforePrep") {
		t.Errorf("got %v, %v, %v", ruleErr, codecErr, err)
	}
}

func TestCodecOrderIsChecked(t *testing.T) {
	for _, c := range []struct {
		plain, path  string
		codecIsFirst bool
		want         string
	}{
		{"true", "/", false, ""},
		{"true", "/other", true, ""},
		{"true", "/app/below", true, "error: stage.rule.plainValues: stage rule receives the writes in /app after"},
		{"false", "/", true, "stage rule receives the writes in /app after"},
		{"false", "/", false, "stage rule receives the existing values in /app"},
	} {
		spec := ruleAt(custom.BeforePrep, c.path, nil)
		spec.Keys = []custom.Key{{Name: "plainValues", Kind: custom.KeyBool, Default: c.plain}}
		var list []custom.Active
		for _, s := range []custom.Spec{spec, prefixCodec("codec", "")} {
			active, err := s.Configure(nil)
			if err != nil {
				t.Fatal(err)
			}
			list = append(list, active)
		}
		if c.codecIsFirst {
			slices.Reverse(list)
		}
		got := ""
		list, err := custom.WithDecoders(list)
		if err != nil {
			got = "error: " + err.Error()
		}
		for _, s := range list {
			got += s.Warning
		}
		if !strings.HasPrefix(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
