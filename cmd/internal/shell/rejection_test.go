//go:build full

package shell

import (
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestWritesShowTheReason checks that each command that writes keeps its error line and then names the stage, without blaming an ACL.
func TestWritesShowTheReason(t *testing.T) {
	var frozen atomic.Bool
	spec := custom.Spec{ID: "frozen", Place: custom.BeforePrep, New: func(*custom.Env) (custom.Stage, error) {
		return custom.StageFunc(func(batch []custom.Item) []custom.Item {
			for i := range batch {
				if frozen.Load() && len(batch[i].Changes()) > 0 {
					batch[i].Reject(messages.ErrNoAuth, "read-only\x1b[0m")
				}
			}
			return batch
		}), nil
	}}
	e := servertest.Start(t, servertest.Options{Stages: []custom.Spec{spec}})
	o, file := Options{Servers: e.ConnectString()}, filepath.Join(t.TempDir(), "a.jsonl")
	for _, words := range [][]string{{"create", "/a"}, {"create", "/a/b"}, {"export", "/a", file}} {
		if code, out := single(t, o, words...); code != 0 {
			t.Fatalf("%v: %s", words, out)
		}
	}
	frozen.Store(true)
	const reason = `  rejected by stage frozen: read-only\x1b[0m` + "\n"
	if code, out := single(t, o, "set", "/a", "x"); code != 1 || out != "Insufficient permission : /a\n"+reason {
		t.Errorf("set: exit code %d: %q", code, out)
	}
	for _, words := range [][]string{
		{"create", "/c"}, {"delete", "/a/b"}, {"deleteall", "/a"}, {"delete", "-r", "/a"}, {"copy", "/a", "/c"}, {"move", "/a", "/c"},
		{"import", file, "/c"}, {"setAcl", "/a", "world:anyone:ra"}, {"setAcl", "-R", "/a", "world:anyone:ra"}, {"setquota", "-n", "5", "/a"},
	} {
		if code, out := single(t, o, words...); code != 1 || !strings.Contains(out, "\n"+reason) || strings.Contains(out, "ACL") {
			t.Errorf("%v: exit code %d: %q", words, code, out)
		}
	}
	const document = `{"error":"Insufficient permission : /a","path":"/a","stage":"frozen","reason":"read-only\u001b[0m"}` + "\n"
	if _, out := single(t, o, "set", "-o", "json", "/a", "x"); !strings.HasPrefix(out, document) {
		t.Errorf("set -o json: %q", out)
	}
}
