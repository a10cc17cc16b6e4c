//go:build browser

package browser

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) set(c *client.Client, path, value string) {
	s.t.Helper()
	_, err := c.Set(s.t.Context(), path, []byte(value), client.AnyVersion)
	s.must(err)
}

// recreate replaces a node with another one, which has the value "theirs" and the given version.
func (s *site) recreate(c *client.Client, path string, version int) {
	s.t.Helper()
	ops := []client.Op{client.DeleteOp(path, client.AnyVersion), client.CreateOp(path, []byte("theirs"), client.CreateOptions{})}
	for range version {
		ops = append(ops, client.SetOp(path, []byte("theirs"), client.AnyVersion))
	}
	_, err := c.Multi(s.t.Context(), ops...)
	s.must(err)
}

// edit opens a node's editor and replaces its text.
func (b *tab) edit(path, text string) {
	b.t.Helper()
	b.visit("/console/nodes?path=" + path)
	b.click("Edit")
	b.fill("New value", text)
	b.await(`document.querySelector("pre[aria-label='Unsaved changes']") !== null`)
}

// TestWritesSpareARecreatedNode replaces the node with one of the same versions, just before each kind of write.
func TestWritesSpareARecreatedNode(t *testing.T) {
	const refused = "another client has changed or recreated /n"
	for name, write := range map[string]func(*site, *client.Client){
		"edit": func(s *site, c *client.Client) {
			s.edit("/n", "mine")
			s.recreate(c, "/n", 0)
			s.click("Save over version 0")
			s.see("The node was deleted and recreated while you were editing")
		},
		"draft": func(s *site, c *client.Client) {
			s.edit("/n", "mine")
			s.recreate(c, "/n", 0)
			s.visit("/console/nodes?path=/n")
			s.click("Resume editing")
			s.click("Save over version 0")
			s.see("The node was deleted and recreated while you were editing")
		},
		"undo": func(s *site, c *client.Client) {
			s.edit("/n", "mine")
			s.click("Save over version 0")
			s.see("Undo save")
			s.recreate(c, "/n", 1)
			s.click("Undo save")
			s.see(refused)
		},
		"acl": func(s *site, c *client.Client) {
			s.visit("/console/nodes?path=/n")
			s.click("Edit ACL")
			s.recreate(c, "/n", 0)
			s.click("Save")
			s.see(refused)
		},
		"delete": func(s *site, c *client.Client) {
			s.visit("/console/nodes?path=/n")
			s.click("Delete this node")
			s.see("Delete 1 node")
			s.recreate(c, "/n", 0)
			s.click("Delete 1 node")
			s.see(refused)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, c := writer(t)
			s.create(c, "/n", "first")
			write(s, c)
			if data, stat, err := c.Get(t.Context(), "/n"); string(data) != "theirs" || stat.Aversion != 0 || err != nil {
				t.Errorf("the node has the value %q and the ACL version %d: %v", data, stat.Aversion, err)
			}
		})
	}
}

func TestKeepTheirsDropsTheFile(t *testing.T) {
	s, c := writer(t)
	s.create(c, "/n", "first")
	file := filepath.Join(t.TempDir(), "upload.txt")
	s.must(os.WriteFile(file, []byte("uploaded"), 0o600))
	s.visit("/console/nodes?path=/n")
	s.click("Edit")
	do(s.tab, "upload", chromedp.SetUploadFiles("input[type=file]", []string{file}))
	s.see("will be stored as the new value")
	s.set(c, "/n", "theirs")
	s.click("Save over version 0")
	s.see("Their changes")
	if eval[bool](s.tab, `document.body.innerText.includes("Merge both")`) {
		t.Error("the page offers to merge a file")
	}
	s.click("Keep theirs")
	s.await(`document.querySelector("pre[aria-label=Value]")?.textContent === "theirs" && !document.body.innerText.includes("upload.txt")`)
}

// TestDraftOfADeletedNode also checks that the recreated node gets the former ACL.
func TestDraftOfADeletedNode(t *testing.T) {
	s, c := writer(t)
	acl := messages.WorldACL(messages.PermRead | messages.PermWrite)
	for _, path := range []string{"/kept", "/dropped"} {
		_, err := c.CreateWith(t.Context(), path, []byte("first"), client.CreateOptions{ACL: acl})
		s.must(err)
		s.edit(path, "mine")
		s.must(c.Delete(t.Context(), path, client.AnyVersion))
	}
	s.visit("/console/nodes?path=/dropped")
	s.click("Discard draft")
	s.visit("/console/nodes?path=/kept")
	s.click("Resume editing")
	s.click("Recreate it with this value")
	s.await(`document.querySelector("pre[aria-label=Value]")?.textContent === "mine" && !document.body.innerText.includes("draft")`)
	if got, _, err := c.ACL(t.Context(), "/kept"); err != nil || got[0] != acl[0] {
		t.Errorf("the ACL is %v: %v", got, err)
	}
}

func TestDraftSurvivesAVisitWithAnOpenEditor(t *testing.T) {
	s, c := writer(t)
	s.create(c, "/one", "first", "/two", "")
	s.edit("/one", "mine")
	s.click("two")
	s.see("Unsaved drafts: /one")
	s.click("one")
	s.click("Resume editing")
	s.await(`document.querySelector("textarea")?.value === "mine"`)
}

func TestEscapeClosesOnlyTheDialog(t *testing.T) {
	s, c := writer(t)
	s.create(c, "/n", "first")
	s.edit("/n", "mine")
	s.click("Edit ACL")
	s.await(`document.querySelector("dialog[open]") !== null`)
	s.keys(kb.Escape)
	s.await(`!document.querySelector("dialog") && document.querySelector("textarea")?.value === "mine"`)
}

func TestPaneFollowsTheACLAndTheChildren(t *testing.T) {
	s, c := writer(t)
	s.create(c, "/n", "first")
	s.visit("/console/nodes?path=/n")
	s.click("Edit ACL")
	s.set(c, "/n", "second")
	s.create(c, "/n/child", "")
	s.seeIn(".facts", "1 child")
	_, err := c.SetACL(t.Context(), "/n", messages.WorldACL(messages.PermRead|messages.PermAdmin), client.AnyVersion)
	s.must(err)
	s.await(`document.querySelector(".facts").textContent.includes("ACL version 1")`)
	s.see("Changed to version 1.")
	s.seeIn("pre[aria-label=Value]", "first")
	s.click("Save") // the dialog still has the first ACL
	s.see("another client has changed or recreated /n")
	_, err = c.SetACL(t.Context(), "/n", messages.WorldACL(messages.PermAdmin), client.AnyVersion)
	s.must(err)
	s.see("you may not read /n")
}

func TestACLAsksAgain(t *testing.T) {
	s, c := writer(t)
	s.create(c, "/n", "", "/n/child", "")
	tight := messages.WorldACL(messages.PermRead | messages.PermAdmin)
	tighten := func(path string) {
		_, err := c.SetACL(t.Context(), path, tight, client.AnyVersion)
		s.must(err)
	}
	s.visit("/console/nodes?path=/n")
	s.click("Edit ACL")
	tighten("/n")
	s.click("Save")
	s.see("review it and try again")
	s.click("Apply the same ACL to all descendants")
	s.click("Preview")
	s.focus("Change 1 node")
	tighten("/n/child")
	s.click("Change 1 node")
	s.see("since the preview")
	s.click("Preview")
	s.click("Change 2 nodes")
	s.await(`!document.querySelector("dialog")`)
}
