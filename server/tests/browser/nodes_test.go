//go:build browser

package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// row evaluates to the text of the focused list entry.
const row = `document.activeElement.matches(".rows a") && document.activeElement.innerText`

// TestChildrenPages checks that the URL holds the page and the filter, so that reload, back and shared links show the same view.
func TestChildrenPages(t *testing.T) {
	s := open(t, servertest.Options{})
	c := s.connect()
	s.create(c, "/jobs", "")
	for range 9 {
		var ops []jute.MultiOp
		for range 50 {
			ops = append(ops, client.CreateOp("/jobs/task-", nil, client.CreateOptions{Mode: client.PersistentSequential}))
		}
		if _, err := c.Multi(t.Context(), ops...); err != nil {
			t.Fatal(err)
		}
	}
	s.visit("/console/nodes?path=/jobs")
	s.see("450 children")
	s.see("task-0000000199")
	s.click("next")
	s.see("task-0000000200")
	s.visit(eval[string](s.tab, "location.pathname + location.search"))
	s.see("task-0000000200")
	s.click("Filter children by name prefix")
	s.keys("task-000000044")
	s.await(`document.querySelectorAll(".rows a").length === 11 && location.search.includes("prefix=task-000000044")`)
	s.visit("/console/nodes?path=/jobs/task-0000000300")
	s.await(`document.querySelector(".rows [aria-current]")?.innerText.startsWith("task-0000000300")`)
	s.click("previous")
	s.see("1–200 of 450")
	eval[bool](s.tab, "(history.back(), true)")
	s.await(`document.querySelector(".rows [aria-current]")?.innerText.startsWith("task-0000000300")`)
}

// TestNodesByKeyboard goes from the root to a node three levels down, and up again.
func TestNodesByKeyboard(t *testing.T) {
	s := open(t, servertest.Options{})
	s.create(s.connect(), "/app", "", "/app/eu", "", "/app/eu/limits", "400", "/app/eu/zones", "", "/other", "")
	s.visit("/console/nodes")
	s.see("other")
	s.keys("/")
	s.await(`document.activeElement.placeholder === "Name prefix"`)
	s.fill("Filter children by name prefix", "ap"+kb.Enter)
	for _, name := range []string{"app/", "eu/", "limits"} {
		s.await(fmt.Sprintf("(%s || '').startsWith(%q)", row, name))
		s.keys(kb.Enter)
	}
	s.await(`location.search === "?path=%2Fapp%2Feu%2Flimits&in=%2Fapp%2Feu"`)
	s.keys(kb.ArrowDown)
	s.await(row + `.startsWith("zones")`)
	s.keys(kb.Backspace)
	s.await(row + `.startsWith("eu/") && document.activeElement.ariaCurrent === "true"`)
}

// TestNamesAreText checks that node names are displayed as text and never interpreted as HTML.
func TestNamesAreText(t *testing.T) {
	s := open(t, servertest.Options{})
	s.create(s.connect(), "/<img src=x onerror=title=1>", "", "/exe.\u202egpj", "")
	s.visit("/console/nodes")
	s.see("<img src=x onerror=title=1>")
	s.see(`exe.\u{202e}gpj`)
	if eval[bool](s.tab, "document.images.length > 0") {
		t.Error("a node name was interpreted as HTML")
	}
}

// TestMissingNode checks that the page of a missing node links to its nearest existing ancestor.
func TestMissingNode(t *testing.T) {
	s := open(t, servertest.Options{})
	s.create(s.connect(), "/app", "", "/app/eu", "")
	s.visit("/console/nodes?path=/app/eu/limits/old")
	s.click("/app/eu")
	s.see("eu")
	s.await(`document.querySelector("[aria-current=true]")?.innerText.startsWith("eu")`)
}
