//go:build browser

package browser

import (
	"regexp"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestChangesAppearAsTheyAreMade checks that live changes appear with a diff of the value, and that unreadable nodes are omitted.
func TestChangesAppearAsTheyAreMade(t *testing.T) {
	s := open(t, servertest.Options{})
	c := s.connect()
	s.create(c, "/app", "", "/else", "")
	s.visit("/console/changes?path=/app")
	s.see("live")
	bob := client.CreateOptions{ACL: []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: "digest", ID: "bob:x"}}}}
	if _, err := c.CreateWith(t.Context(), "/app/secret", []byte("hidden"), bob); err != nil {
		t.Fatal(err)
	}
	s.create(c, "/else/b", "", "/app/<i>limits", "rate 400 <b>")
	if _, err := c.Set(t.Context(), "/app/<i>limits", []byte("rate 650 <b>"), 0); err != nil {
		t.Fatal(err)
	}
	s.see("/app/<i>limits rate 400 <b>")
	s.await(`document.querySelector("del")?.innerText === "400" && document.querySelector("ins").innerText === "650"`)
	if text := eval[string](s.tab, "document.body.innerText"); regexp.MustCompile("secret|hidden|/else").MatchString(text) {
		t.Errorf("the page shows an unreadable node or a node outside the subtree:\n%s", text)
	}
	s.click("Pause")
	s.create(c, "/app/later", "")
	s.see("1 new while paused")
	s.click("Resume")
	s.see("/app/later")
}

// TestChangesFilterBeforeTheirLimit looks for one deletion among more writes than the server sends at once, or the page keeps.
func TestChangesFilterBeforeTheirLimit(t *testing.T) {
	s := open(t, servertest.Options{})
	c := s.connect()
	s.create(c, "/rare", "", "/busy", "")
	s.visit("/console/changes?kind=deleted")
	s.see("live")
	writes := slices.Repeat([]client.Op{client.SetOp("/busy", nil, client.AnyVersion)}, 1000)
	_, err := c.Multi(t.Context(), append([]client.Op{client.DeleteOp("/rare", client.AnyVersion)}, writes...)...)
	s.must(err)
	s.see("1,001 changes")
	_, err = c.Multi(t.Context(), writes...)
	s.must(err)
	s.see("2,001 changes")
	s.see("/rare")
}
