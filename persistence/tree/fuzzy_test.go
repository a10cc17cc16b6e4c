package tree

import (
	"errors"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// fuzzy returns a loader that has the root and nodes at the given paths. Each node has the data "old" and a Creates count of 1.
func fuzzy(t *testing.T, paths ...string) *FuzzyLoader {
	t.Helper()
	l := NewFuzzyLoader()
	acl := l.AddACL(messages.WorldACL(messages.PermAll))
	for _, p := range append([]string{""}, paths...) {
		if err := l.AddNode([]byte(p), &NodeRecord{Data: []byte("old"), ACL: acl, Creates: 1}); err != nil {
			t.Fatal(err)
		}
	}
	return l
}

// TestWorkThatIsDone applies transactions to a snapshot that already contains their effects, or some effects of later transactions.
func TestWorkThatIsDone(t *testing.T) {
	l := fuzzy(t, "/a", "/a/b", "/a/b/c", "/d")
	readOnly := messages.WorldACL(messages.PermRead)
	for i, body := range []messages.TxnBody{
		&messages.CreateTxn{Path: "/a", ACL: readOnly, ParentCreates: 1},   // exists: only the ACL is updated
		&messages.CreateTxn{Path: "/d/e", ACL: readOnly, ParentCreates: 2}, // does not exist yet
		&messages.CreateTxn{Path: "/gone/x", ACL: readOnly, ParentCreates: 1},
		&messages.DeleteTxn{Path: "/d/gone"}, // still updates the parent
		&messages.SetDataTxn{Path: "/gone", Version: 7},
		&messages.SetACLTxn{Path: "/gone", Version: 7},
		&messages.DeleteTxn{Path: "/a/b"}, // its children belong to a later /a/b
		&messages.CreateTxn{Path: "/a/b", ACL: readOnly, ParentCreates: -1},
	} {
		if err := l.Apply(&messages.TxnHeader{Zxid: messages.Zxid(i + 1)}, body); err != nil {
			t.Fatal(err)
		}
	}
	made, err := l.Finish(20)
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]struct {
		pzxid   messages.Zxid
		creates int64
		perms   messages.Perm
	}{
		"/": {0, 1, messages.PermAll}, "/a": {8, 2, messages.PermRead}, "/a/b": {8, 0, messages.PermRead}, "/d": {4, 2, messages.PermAll},
		"/d/e": {2, 0, messages.PermRead},
	} {
		n, ok := made.LookupString(path)
		if !ok || n.Pzxid() != want.pzxid || n.Creates() != want.creates || n.ACL()[0].Perms != want.perms {
			t.Errorf("%s is there: %v; pzxid %v, %d creates, %v", path, ok, n.Pzxid(), n.Creates(), n.ACL())
		}
	}
	if _, ok := made.LookupString("/a/b/c"); ok || made.NodeCount() != 9 || made.LastZxid() != 20 {
		t.Errorf("/a/b/c is there: %v; %d nodes at %v", ok, made.NodeCount(), made.LastZxid())
	}
}

func TestImagesThatContradictThemselves(t *testing.T) {
	for path, says := range map[string]string{
		"/a": "duplicate node", "": "duplicate root", "/x/y": "before its parent",
		"a": "invalid node path", "/a/": "invalid node path", "/a/\x00": "invalid node path",
	} {
		if err := fuzzy(t, "/a").AddNode([]byte(path), &NodeRecord{}); !errors.Is(err, ErrRecord) || !strings.Contains(err.Error(), says) {
			t.Errorf("%q: %v", path, err)
		}
	}
	l := fuzzy(t)
	if err := l.AddNode([]byte("/lost"), &NodeRecord{ACL: l.MissingACL()}); err != nil {
		t.Fatal(err)
	}
	if _, err := l.Finish(1); !errors.Is(err, ErrRecord) || !strings.Contains(err.Error(), "the ACL of /lost is missing") {
		t.Error(err)
	}
	for _, path := range []string{"/", "/zookeeper", "x"} {
		if err := fuzzy(t).Apply(&messages.TxnHeader{Zxid: 1}, &messages.DeleteTxn{Path: path}); !errors.Is(err, ErrBroken) {
			t.Errorf("delete %q: %v", path, err)
		}
	}
}
