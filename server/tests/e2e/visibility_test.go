package e2e_test

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/internal/access"
)

func TestVisibilityFilter(t *testing.T) {
	nodes := tree.New()
	for _, n := range []struct {
		path  string
		perms messages.Perm
	}{{"/a", messages.PermRead}, {"/a/closed dir", messages.PermWrite}, {"/a/closed dir/open", messages.PermRead}} {
		h := messages.TxnHeader{Zxid: nodes.LastZxid() + 1, Op: messages.OpCreate}
		create := &messages.CreateTxn{Path: n.path, ACL: messages.WorldACL(n.perms), ParentCreates: 1}
		if err := nodes.Apply(&h, create, &tree.Result{}); err != nil {
			t.Fatal(err)
		}
	}
	registry, err := auth.NewRegistry()
	if err != nil {
		t.Fatal(err)
	}
	view := &actors.View{Tree: tree.NewShared(nodes)}
	viewer := access.NewFilter(view, registry, access.Caller{Role: access.Viewer})
	admin := access.NewFilter(nil, registry, access.Caller{Role: access.Admin})
	for _, c := range []struct {
		path      string
		now, past bool
	}{
		{"", true, true}, {"/", true, true}, {"/a/closed dir", true, true}, {"/a/deleted", true, true}, {"/a/deleted/x", true, false},
		{"/a/closed dir/open", false, false}, {"/a/closed dir/open/x", false, false}, {"/a/closed dir/deleted/x", false, false},
	} {
		if now, past := viewer.Path(c.path), viewer.PastPath(c.path); now != c.now || past != c.past || !admin.PastPath(c.path) {
			t.Errorf("%q: Path %v, PastPath %v, for an admin %v", c.path, now, past, admin.PastPath(c.path))
		}
	}
	if !viewer.Below("/a/closed dir/open", "/a/closed dir/open/x") {
		t.Error("a child of a readable node that the caller has named is hidden")
	}
	if access.NewFilter(nil, registry, access.Caller{Role: access.Operator}).Path("/a") {
		t.Error("a name is visible although the ACLs are unknown")
	}
	for line, want := range map[string]string{
		`quota exceeded path="/a/closed dir/x y" count=3`: `quota exceeded path="[hidden by an ACL]`,
		"snapshot of /a written to /var/lib/troupe":       "snapshot of /a written to /var/lib/troupe",
	} {
		if got, truncated := viewer.Line(line); got != want || truncated != (line != want) {
			t.Errorf("Line(%q) = %q, %v", line, got, truncated)
		}
	}
}

func TestVisibilityOfCauses(t *testing.T) {
	registry, err := auth.NewRegistry()
	if err != nil {
		t.Fatal(err)
	}
	operator := access.NewFilter(nil, registry, access.Caller{Role: access.Operator})
	admin := access.NewFilter(nil, registry, access.Caller{Role: access.Admin})
	for _, line := range []string{
		`stage rule failed: parsing "s3cr3t"`, `{"reason":"s3cr3t","message":"stage rule rejected a request"}`, "actor prep panicked: s3cr3t",
		`{"error":"s3cr3t","message":"the consumer is not making progress; it will keep retrying"}`,
	} {
		cause, _ := operator.Cause(line)
		logged, _ := operator.LogLine(line)
		if complete, _ := admin.LogLine(line); strings.Contains(cause+logged, "s3cr3t") || complete != line {
			t.Errorf("%s: an operator sees %q and %q, an admin %q", line, cause, logged, complete)
		}
	}
}
