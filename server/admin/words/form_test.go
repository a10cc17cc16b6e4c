package words

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// TestWatchedPathsForgeNothing checks that watched paths are escaped. Any client can watch an invalid path, and operators view the list
// of watches in a terminal.
func TestWatchedPathsForgeNothing(t *testing.T) {
	const path = "/a\x1b[31m\n/app/leader\n\t0x1234\u009b\u202e"
	env := testEnvironment(t)
	old := env.View()
	env.View = func() *actors.View {
		return &actors.View{Tree: old.Tree, Links: stage.Links{Final: forgingFinal(env, path), Sessions: old.Links.Sessions}}
	}
	for _, word := range []string{"wchp", "wchc"} {
		text := string(AnswerWordTo(env, Operator{}, word, nil))
		if want := `/a\x1b[31m\n/app/leader\n\t0x1234\u009b\u202e`; strings.Count(text, "\n") != 3 || !strings.Contains(text, want) {
			t.Errorf("%s: %q", word, text)
		}
		body, err := AnswerJSON(env, Operator{}, word, nil)
		if err != nil || strings.ContainsAny(string(body), "\x1b\u009b\u202e") {
			t.Errorf("%s over HTTP: %q (%v)", word, body, err)
		}
		var answer any
		if err := json.Unmarshal(body, &answer); err != nil || !holds(answer, path) {
			t.Errorf("%s over HTTP no longer has the path: %v (%v)", word, answer, err)
		}
	}
}

func forgingFinal(env *Environment, path string) *actor.PID {
	return answering(env.Runtime, func(*messages.WatchQuery) any {
		return &messages.WatchReport{Watches: []messages.WatchEntry{{Path: path, Session: aliceSession}}}
	})
}

// holds reports whether text is a key or value anywhere in a JSON object.
func holds(value any, text string) bool {
	switch v := value.(type) {
	case string:
		return v == text
	case []any:
		for _, e := range v {
			if holds(e, text) {
				return true
			}
		}
	case map[string]any:
		for k, e := range v {
			if k == text || holds(e, text) {
				return true
			}
		}
	}
	return false
}

func TestWatchesAreSorted(t *testing.T) {
	env := testEnvironment(t)
	view := *env.View()
	view.Final = answering(env.Runtime, func(*messages.WatchQuery) any {
		return &messages.WatchReport{Watches: []messages.WatchEntry{{Path: "/b", Session: 2}, {Path: "/b", Session: 1}, {Path: "/a", Session: 2}}}
	})
	env.View = func() *actors.View { return &view }
	for word, want := range map[string]string{"wchc": "0x1\n\t/b\n0x2\n\t/a\n\t/b\n\n", "wchp": "/a\n\t0x2\n/b\n\t0x1\n\t0x2\n\n"} {
		if got := string(AnswerWordTo(env, Operator{}, word, nil)); got != want {
			t.Errorf("%s: got %q, want %q", word, got, want)
		}
	}
}
