//go:build browser

package browser

import (
	"errors"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// deleteInConsole deletes a subtree with the given number of nodes.
func (b *tab) deleteInConsole(path, nodes string) {
	b.t.Helper()
	b.visit("/console/nodes?path=" + path)
	b.click("Delete this node")
	b.click("Delete " + nodes)
	b.await(`!document.querySelector("dialog")`)
}

func TestDeleteCountsUnreadableNodes(t *testing.T) {
	s, c := writer(t)
	s.create(c, "/app", "", "/app/open", "")
	for _, path := range []string{"/app/a", "/app/b"} {
		_, err := c.CreateWith(t.Context(), path, nil, client.CreateOptions{ACL: messages.WorldACL(messages.PermWrite)})
		s.must(err)
	}
	s.visit("/console/nodes?path=/app")
	s.click("Delete this node")
	s.see("You do not have permission to read 2 of them.")
	s.deleteInConsole("/app", "4 nodes")
	if _, err := c.Exists(t.Context(), "/app"); !errors.Is(err, messages.ErrNoNode) {
		t.Errorf("after the deletion: %v", err)
	}
}

func TestDeleteAsksAgain(t *testing.T) {
	s, c := writer(t)
	s.create(c, "/app", "", "/app/a", "old")
	s.visit("/console/nodes?path=/app")
	s.click("Delete this node")
	s.see("Delete 2 nodes")
	s.create(c, "/app/b", "")
	s.click("Delete 2 nodes")
	s.see("Delete 3 nodes")
	if got := value(t, c, "/app/a"); got != "old" {
		t.Errorf("the value is %q", got)
	}
	s.click("Delete 3 nodes")
	s.await(`!document.querySelector("dialog")`)
}

// TestReadADeletedSubtree reads in a read-only console, after more writes than a list of changes holds.
func TestReadADeletedSubtree(t *testing.T) {
	s := open(t, servertest.Options{})
	c := s.connect()
	long := strings.Repeat("x", 1000) + "the end"
	s.create(c, "/app", "", "/app/busy", "", "/app/old", "the top", "/app/old/child", long)
	_, err := c.DeleteTree(t.Context(), "/app/old", client.DeleteTreeOptions{})
	s.must(err)
	var writes []client.Op
	for range 10_001 {
		writes = append(writes, client.SetOp("/app/busy", nil, client.AnyVersion))
	}
	_, err = c.Multi(t.Context(), writes...)
	s.must(err)
	s.visit("/console/nodes?path=/app&show=history")
	s.click("Find deleted children")
	s.click("old")
	s.see("the top")
	s.click("/app/old/child")
	s.see(long)
	s.visit("/console/nodes?path=/app/old")
	s.click("show this one before its deletion")
	s.see("2 nodes, deleted at")
}

func TestRestoreLeavesAnEarlierDeletion(t *testing.T) {
	s, c := writer(t)
	s.create(c, "/app", "", "/app/kept", "", "/app/unwanted", "")
	s.deleteInConsole("/app/unwanted", "1 node")
	s.deleteInConsole("/app", "2 nodes")
	s.visit("/console/nodes?path=/&show=history")
	s.click("Find deleted children")
	s.click("Restore")
	s.click("Restore 2 nodes")
	s.see("No deleted children found")
	if _, err := c.Exists(t.Context(), "/app/unwanted"); !errors.Is(err, messages.ErrNoNode) {
		t.Errorf("the node that was deleted first: %v", err)
	}
}

func TestDeleteAHeartbeat(t *testing.T) {
	s, c := writer(t)
	s.create(c, "/beat", "0")
	s.visit("/console/nodes?path=/beat")
	s.click("Delete this node")
	s.set(c, "/beat", "1")
	s.click("Delete 1 node")
	s.see("The nodes have been counted again")
	s.set(c, "/beat", "2")
	s.click("Delete 1 node")
	s.await(`!document.querySelector("dialog")`)
}

// TestRestoreNeedsTheShownDeletion deletes the node again while the list, and then the node's page, shows its previous deletion.
func TestRestoreNeedsTheShownDeletion(t *testing.T) {
	s, c := writer(t)
	again := func() {
		s.create(c, "/n", "")
		s.must(c.Delete(t.Context(), "/n", client.AnyVersion))
	}
	const refused = "the latest deletion of /n on this server is at"
	again()
	s.visit("/console/nodes?path=/&show=history")
	s.click("Find deleted children")
	s.focus("Restore")
	again()
	s.click("n")
	s.see(refused)
	s.visit("/console/nodes?path=/n&show=deleted")
	s.click("Restore")
	s.focus("Restore 1 node")
	again()
	s.click("Restore 1 node")
	s.see(refused)
}

// TestRestoreShowsDoubtfulDeletes sends a delete and a deleteall. There is a note whether or not the pause separates them.
func TestRestoreShowsDoubtfulDeletes(t *testing.T) {
	s, c := writer(t)
	s.create(c, "/app", "", "/app/old", "")
	s.must(c.Delete(t.Context(), "/app/old", client.AnyVersion))
	_, err := c.DeleteTree(t.Context(), "/app", client.DeleteTreeOptions{})
	s.must(err)
	s.visit("/console/nodes?path=/app&show=deleted")
	s.see("The deletes up to that of /app/old")
	s.click("Restore")
	s.seeIn("dialog", "The deletes up to that of /app/old")
}
