package custom_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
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
		c.Multi(stagetest.CreateOp("/app", "in"), stagetest.CreateOp("/apps", "out"))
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
