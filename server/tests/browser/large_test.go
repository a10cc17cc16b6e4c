//go:build browser

package browser

import (
	"cmp"
	"flag"
	"fmt"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// largeFlag makes TestLargeTree report the latency of the console and of other clients:
//
//	go test -tags browser ./server/tests/browser -run TestLargeTree -large 1000000 -timeout 30m -v
var largeFlag = flag.Int("large", 0, "number of children in TestLargeTree (a multiple of 1000); enables latency measurements")

const (
	fewChildren  = 1000
	someChildren = 20_000 // enough for many pages, and created within a second
	perMulti     = 1000
)

// request is an API request that the nodes page has made.
type request struct {
	Path     string
	QueuedMs float64 // time spent waiting for one of the browser's connections
	Ms       float64 // time to the first byte of the response
	Bytes    int
}

// requests returns the requests made since the page was opened or since the last call.
func (b *tab) requests() []request {
	return eval[[]request](b, `(list => (performance.clearResourceTimings(), list))(
		performance.getEntriesByType("resource").filter(one => /api(?!.*\/wait)/.test(one.name)).map(one => (
			{Path: one.name.replace(/.*api/, ""), QueuedMs: one.requestStart - one.startTime, Ms: one.responseStart - one.requestStart,
				Bytes: one.encodedBodySize})))`)
}

// TestLargeTree checks that paging, filtering and searching need only a few small responses, for a node with very many children in a
// tree with as many other nodes.
func TestLargeTree(t *testing.T) {
	n, rounds := someChildren, 1
	if *largeFlag > 0 {
		n, rounds = *largeFlag/perMulti*perMulti, 10
	}
	s := open(t, servertest.Options{})
	populate(t, s, n)
	other := s.readAlong("/large/few")
	other.phase("console idle")
	for range rounds {
		s.browse("/large/few", fewChildren)
	}
	other.phase("pages and filter of few children")
	made := s.requests()
	for range rounds {
		made = append(made, s.browse("/large/many", n)...)
	}
	other.phase("pages and filter of many children")
	s.visit("/console/nodes?path=/large&find=child-000777*")
	s.see("found in " + counted(2*n+n/perMulti+fewChildren+4) + " nodes")
	s.await(`!document.querySelector("form.find").innerText.includes("Stop")`)
	made = append(made, s.requests()...)
	other.phase("search")

	distinct := map[string]bool{} // the page repeats requests to refresh itself, so their total depends on the speed of the machine
	for _, r := range made {
		distinct[r.Path] = true
		if r.Bytes > 100_000 {
			t.Errorf("%s has a response of %d bytes", r.Path, r.Bytes)
		}
	}
	t.Logf("%d requests, %d distinct", len(made), len(distinct))
	if len(distinct) > 50 {
		t.Errorf("%d distinct requests: the count must not grow with the number of nodes", len(distinct))
	}
	if *largeFlag > 0 {
		slices.SortFunc(made, func(a, b request) int { return cmp.Compare(b.Ms, a.Ms) })
		t.Logf("%d requests, median %.1f ms, the slowest:", len(made), made[len(made)/2].Ms)
		for _, r := range made[:10] {
			t.Logf("%6.1f ms, after %.1f ms in the browser: %s", r.Ms, r.QueuedMs, r.Path)
		}
	}
}

// browse pages through a node whose children populate has created.
func (s *site) browse(path string, n int) []request {
	s.t.Helper()
	s.visit("/console/nodes?path=" + path)
	first := do(s.tab, "wait for rows", chromedp.Poll[float64](`document.querySelectorAll(".rows a").length > 200 && performance.now()`))
	if *largeFlag > 0 {
		s.t.Logf("%s has its first rows after %.0f ms", path, first)
	}
	s.rows("1–200 of "+counted(n), 0, 199)
	s.click("next")
	s.rows("201–400 of "+counted(n), 200, 399)
	s.fill("Filter children by name prefix", "child-00007")
	s.rows("", 700, 799)
	made := s.requests() // navigating resets the list
	s.visit(fmt.Sprintf("/console/nodes?path=%s/child-%07d", path, n-300))
	s.await(fmt.Sprintf(`document.querySelector(".rows [aria-current]")?.innerText.startsWith("child-%07d")`, n-300))
	return append(made, s.requests()...)
}

// rows waits for a page of the list that starts and ends with the given child numbers.
func (s *site) rows(text string, first, last int) {
	s.t.Helper()
	s.await(fmt.Sprintf(`(rows => rows.length === %d && rows[1].innerText.startsWith("child-%07d")
		&& rows.at(-1).innerText.startsWith("child-%07d") && document.body.innerText.includes(%q))(
		[...document.querySelectorAll(".rows a")])`, last-first+2, first, last, text))
}

// populate creates /large/many with n children, /large/few, and /large/tree with n nodes on two levels.
func populate(t *testing.T, s *site, n int) {
	t.Helper()
	c := s.connect()
	s.create(c, "/large", "", "/large/many", "", "/large/few", "", "/large/tree", "")
	const inFlight = 8
	results := make(chan error, inFlight)
	batch := func(ops []jute.MultiOp) {
		_, err := c.Multi(t.Context(), ops...)
		results <- err
	}
	sent := 0
	send := func(parent string, name func(i int) int) {
		ops := make([]jute.MultiOp, perMulti)
		for i := range ops {
			ops[i] = client.CreateOp(fmt.Sprintf("%s/child-%07d", parent, name(i)), []byte(`{"state": "new"}`), client.CreateOptions{})
		}
		if sent++; sent > inFlight {
			if err := <-results; err != nil {
				t.Fatal(err)
			}
		}
		go batch(ops)
	}
	send("/large/few", func(i int) int { return i })
	for at := 0; at < n; at += perMulti {
		parentPath := fmt.Sprintf("/large/tree/%04d", at/perMulti)
		s.create(c, parentPath, "")
		send(parentPath, func(i int) int { return at + i })
		send("/large/many", func(i int) int { return (at + i) * 7919 % n }) // a permutation of 0…n-1
	}
	for range min(sent, inFlight) {
		if err := <-results; err != nil {
			t.Fatal(err)
		}
	}
}

// counted formats n with thousands separators, as the console does.
func counted(n int) string {
	text := fmt.Sprint(n)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}
