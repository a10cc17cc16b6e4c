//go:build browser

package browser

import (
	"testing"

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
