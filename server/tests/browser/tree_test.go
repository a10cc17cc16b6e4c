//go:build browser

package browser

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// treeRow returns an expression for the row of a node in the tree.
func treeRow(path string) string {
	return fmt.Sprintf(`[...document.querySelectorAll("[role=tree] [role=treeitem]")].find(e => e.dataset.path === %q)`, path)
}

// press sends a key, and waits until the row of path has the focus and meets a condition on the variable row.
func (b *tab) press(key, path, condition string) {
	b.t.Helper()
	b.keys(key)
	b.await(fmt.Sprintf("(row => !!row && row === document.activeElement && (%s))(%s)", condition, treeRow(path)))
}

// expand clicks the arrow in front of a node.
func (b *tab) expand(path string) {
	b.t.Helper()
	b.await(fmt.Sprintf(`(row => !!row && (row.querySelector(".expander").click(), true))(%s)`, treeRow(path)))
}

// TestTreeExpands checks that the tree opens along the path in the URL, loads other branches on request, and follows the ARIA keys.
func TestTreeExpands(t *testing.T) {
	s := open(t, servertest.Options{})
	s.create(s.connect(), "/app", "", "/app/eu", "", "/app/eu/limits", "400", "/other", "", "/other/one", "")
	s.visit("/console/nodes?path=/app/eu/limits")
	s.await(treeRow("/other") + `?.ariaExpanded === "false"`)
	s.await(fmt.Sprintf(`(row => row?.ariaSelected === "true" && row.ariaLevel === "4"
		&& row.ariaExpanded === null && row.tabIndex === 0)(%s)`,
		treeRow("/app/eu/limits")))
	if eval[bool](s.tab, `performance.getEntriesByType("resource").some(one => one.name.includes("%2Fother"))`) {
		t.Error("the children of a collapsed node were loaded")
	}

	s.focus("limits")
	s.press(kb.ArrowDown, "/other", "true")
	s.press(" ", "/other", `row.ariaExpanded === "true" && location.search.includes("limits") && !!`+treeRow("/other/one"))
	s.press(kb.ArrowRight, "/other/one", `row.ariaPosInSet === "1" && row.ariaSetSize === "1"`)
	s.press(kb.ArrowLeft, "/other", `row.ariaSelected === "true"`)
	s.press(kb.ArrowLeft, "/other", `row.ariaExpanded === "false" && !`+treeRow("/other/one"))
	s.press(kb.ArrowRight, "/other", `row.ariaExpanded === "true" && !!`+treeRow("/app/eu/limits"))
	s.press(kb.Home, "/", "true")
	s.press("e", "/app/eu", `document.querySelectorAll("[role=tree] [tabindex='0']").length === 1`)
}

// TestTreePagesEveryBranch checks that a large ancestor shows the page with the path in the URL, and that the user can page through it.
func TestTreePagesEveryBranch(t *testing.T) {
	s := open(t, servertest.Options{})
	c := s.connect()
	s.create(c, "/jobs", "")
	var ops []jute.MultiOp
	for i := range 450 {
		ops = append(ops, client.CreateOp(fmt.Sprintf("/jobs/%03d", i), nil, client.CreateOptions{}))
	}
	if _, err := c.Multi(t.Context(), ops...); err != nil {
		t.Fatal(err)
	}
	s.create(c, "/jobs/300/state", "")
	s.visit("/console/nodes?path=/jobs/300/state")
	s.await(treeRow("/jobs/300") + `?.ariaPosInSet === "301"`)
	s.await(fmt.Sprintf(`((row, tree) => row?.top >= tree.top && row.bottom <= tree.bottom)(%s?.getBoundingClientRect(),
		document.querySelector("[role=tree]").getBoundingClientRect())`, treeRow("/jobs/300/state")))
	s.focus("Show later names (50)")
	s.press(kb.Enter, "/jobs/400", `location.search.includes("after=399")`)
	s.see("401–450 of 450")
}

// TestTreeShowsRefusals checks that a denied list is explained in its branch, and that a readable node below it stays reachable by its URL.
func TestTreeShowsRefusals(t *testing.T) {
	s := open(t, servertest.Options{})
	c := s.connect()
	s.create(c, "/app", "")
	createOnly := []messages.ACL{{Perms: messages.PermCreate, ID: messages.Identity{Scheme: "world", ID: "anyone"}}}
	if _, err := c.CreateWith(t.Context(), "/vault", nil, client.CreateOptions{ACL: createOnly}); err != nil {
		t.Fatal(err)
	}
	s.create(c, "/vault/hidden", "", "/vault/known", "", "/vault/known/key", "")
	refused := treeRow("/vault") + `?.nextElementSibling?.innerText.includes("permission to list the children of /vault.")`
	s.visit("/console/nodes")
	s.expand("/vault")
	s.await(refused + " && !!" + treeRow("/app"))
	s.visit("/console/nodes?path=/vault/known")
	s.await(refused + " && !!" + treeRow("/vault/known/key"))
	if text := eval[string](s.tab, "document.body.innerText"); strings.Contains(text, "hidden") {
		t.Errorf("the page shows a name from a denied list:\n%s", text)
	}
}

// TestBuiltInNodesAndLeaves checks that the page shows no times or zxids that a node does not have, and no counter for a leaf.
func TestBuiltInNodesAndLeaves(t *testing.T) {
	s, c := writer(t)
	for _, path := range []string{"/", "/zookeeper", "/zookeeper/quota"} {
		s.visit("/console/nodes?path=" + path)
		s.see("built-in node")
		s.await(treeRow("/zookeeper") + `?.title.includes("built in")`)
		text := eval[string](s.tab, `document.querySelector(".node").textContent`)
		for _, wrong := range []string{"1970-", "1969-", "days ago", "0x0", "0000000000"} {
			if strings.Contains(text, wrong) {
				t.Errorf("the page of %s contains %q:\n%s", path, wrong, text)
			}
		}
	}
	s.create(c, "/leaf", "")
	s.visit("/console/nodes?path=/leaf")
	s.await(`document.querySelector(".facts dd.row span")?.innerText === "none"`)
	s.click("Create a child")
	s.await(`!!document.querySelector("dialog[open]")`)
	s.fill("Name", "first"+kb.Enter)
	s.await(treeRow("/leaf/first") + `?.ariaSelected === "true"`)
}
