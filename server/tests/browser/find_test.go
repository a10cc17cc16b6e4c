//go:build browser

package browser

import (
	"testing"

	"github.com/chromedp/chromedp/kb"

	"github.com/troupekeeper/troupe/server/servertest"
)

// TestFind checks that a subtree search shows where a value matches, and that each result links to its node.
func TestFind(t *testing.T) {
	s := open(t, servertest.Options{})
	s.create(s.connect(), "/app", "", "/app/a", "<i>nothing</i>", "/app/b", `{"host": "<i>db-7</i>"}`, "/db-7", "db-7")
	s.visit("/console/nodes?path=/app")
	s.click("Search")
	s.fill("Value contains", "db-7"+kb.Enter)
	s.see("1 found in 3 nodes")
	s.see(`{"host": "<i>db-7</i>"}`)
	s.click("/app/b")
	s.await(`new URLSearchParams(location.search).get("path") === "/app/b"`)
	s.see("1 found in 3 nodes")
	s.click("Size, age, session")
	s.fill("Minimum size", "big"+kb.Enter)
	s.see(`Minimum size: invalid size "big": use 0 to 2G`)
}

// endless mocks a search that returns one node and then stalls until the page aborts it.
const endless = `(real => {
	window.fetch = (address, options) => !String(address).includes("/console/api/find") ? real(address, options) :
		Promise.resolve(new Response(new ReadableStream({start(stream) {
			stream.enqueue(new TextEncoder().encode('{"path":"/app/a","name":"a","size":1,"changed":0}\n{"seen":12000}\n'));
			options.signal.addEventListener("abort", () => { window.gaveUp = true; stream.error(options.signal.reason); });
		}})));
	return true;
})(fetch)`

// TestStoppedSearch checks that stopping a search keeps the results found so far.
func TestStoppedSearch(t *testing.T) {
	s := open(t, servertest.Options{})
	s.visit("/console/nodes")
	s.click("Search")
	eval[bool](s.tab, endless)
	s.fill("Name", "a"+kb.Enter)
	s.see("1 found in 12,000 nodes")
	s.click("Stop")
	s.see("1 found in 12,000 nodes, stopped")
	s.await("window.gaveUp")
	s.see("a")
}

func TestSearchRunsAgain(t *testing.T) {
	s := open(t, servertest.Options{})
	c := s.connect()
	s.visit("/console/nodes?find=task")
	s.see("0 found in 4 nodes")
	s.create(c, "/task-1", "")
	s.click("Search")
	s.see("1 found")
	s.create(c, "/task-2", "")
	s.fill("Go to a path or search for a name", "task"+kb.Enter)
	s.see("2 found")
}
