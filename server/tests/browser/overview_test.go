//go:build browser

package browser

import (
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestOverviewFollowsTheEnsemble checks that problems appear without a click, and that the last status stays visible after the server
// stops.
func TestOverviewFollowsTheEnsemble(t *testing.T) {
	s := open(t, servertest.Options{Voters: 3})
	s.visit("/")
	s.see("3 of 3 voters are in sync")
	s.Members[2].Stop()
	s.see("One more failure would stop writes: 2 of 3 voters are in sync.")
	s.see("troupe status 3 --admin " + s.Members[0].AdminAddress())
	s.await(`[...document.querySelectorAll(".members [data-name=Replication]")].filter(e => e.innerText === "in sync").length === 2`)
	s.await(`document.querySelector(".members tbody tr:last-child").innerText.includes("Unreachable")`)
	s.await(`document.querySelector('.members .who a[href="/console/member?id=3"]') !== null`)
	s.Members[1].Stop()
	s.see("writes are unavailable until enough of them return")
	s.see("unknown: no member is serving clients")
	s.Members[0].Stop()
	s.see("Last updated at")
	s.see("Try another member: server 2 server 3")
}

func TestOverviewMarksLowDiskSpace(t *testing.T) {
	s := open(t, servertest.Options{Change: func(_ *servertest.Member, o *server.Options) { o.FS.(*disk.MemFS).Capacity = 500 << 20 }})
	s.visit("/")
	for _, place := range []string{".verdict h1", ".members .member-state", `.members [data-name="Disk free"]`, `[aria-label="Disk"] .big`} {
		s.await("document.querySelector('" + place + " [data-verdict=degraded] svg') !== null")
	}
}

func TestOverviewMergesEqualNotesAndSplitsNoWord(t *testing.T) {
	s := open(t, servertest.Options{Voters: 3})
	s.visit("/")
	s.see("3 of 3 voters are in sync")
	s.await(`import("/console/web/overview/report.js").then(m => window.merge = m.mergeNotes) && window.merge !== undefined`)
	got := eval[string](s.tab, `merge({
		members: [1, 2, 3].map(id => ({id, client_address: "zk" + id})),
		findings: [1, 2, 3].map(id => ({code: "c", severity: "note", member: id, next: "",
			text: "server " + id + " (zk" + id + "): " + (id < 3)})),
	}).map(f => f.text + " " + f.members).join("; ")`)
	if got != "servers 1, 2: true 1,2; server 3 (zk3): false 3" {
		t.Errorf("merged notes: %s", got)
	}
	s.Members[2].Stop()
	s.see("One more failure would stop writes")
	for _, width := range []int64{360, 870, 900, 1280} {
		do(s.tab, "set the size", chromedp.EmulateViewport(width, 900))
		split := eval[string](s.tab, `(() => {
			const texts = document.createTreeWalker(document.querySelector(".overview"), NodeFilter.SHOW_TEXT), split = [];
			for (let node; (node = texts.nextNode()); ) for (const word of node.data.matchAll(/\w+/g)) {
				const range = new Range();
				range.setStart(node, word.index);
				range.setEnd(node, word.index + word[0].length);
				if (range.getClientRects().length > 1) split.push(word[0]);
			}
			return split.join(" ") + (document.documentElement.scrollWidth > innerWidth ? " (the page is too wide)" : "");
		})()`)
		if split != "" {
			t.Errorf("split at %d pixels: %s", width, split)
		}
	}
}
