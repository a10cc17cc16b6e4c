//go:build browser

package browser

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/process"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestMemberPage shows a member through the console of another, while it runs and after it has stopped.
func TestMemberPage(t *testing.T) {
	var log process.Recent
	logger := zerolog.New(&log)
	logger.Warn().Str("component", "stage").Msg("the <b>index</b> is slow")
	logger.Error().Str("stack", "goroutine 7 [running]:\nmain.check()\n\tmain.go:12").Msg("a stage panicked")
	keys := map[string]string{"reconfigEnabled": "true"}
	s := open(t, servertest.Options{Voters: 3, Keys: keys, Change: func(m *servertest.Member, o *server.Options) {
		if m.ID == 2 {
			o.RecentLog = log.Lines
		}
	}})
	s.create(s.connect(), "/orders", "")
	s.visit("/console/member?id=1")
	for _, text := range []string{"/orders", "Tree limit", "free for data", "None of its ports uses TLS", "does not provide the log"} {
		s.see(text)
	}
	s.await(`document.querySelectorAll(".member-writes tbody tr:first-child rect").length === 7`)
	do(s.tab, "use a phone's width", chromedp.EmulateViewport(390, 700))
	s.await(`document.documentElement.scrollWidth <= 390`)
	s.click("Server 2")
	s.see("the <b>index</b> is slow")
	s.see("a stage panicked")
	s.await(`!document.body.innerText.includes("goroutine")`)
	s.click("Stack trace")
	s.see("main.check()")
	s.await(`document.querySelector('main a[href="/console/pipeline?member=2"]') !== null`)
	s.Members[1].Stop()
	s.see("What to do")
	s.see("troupe leave 2")
	s.visit("/console/member?id=9")
	s.see("No member has the id 9")
}

func TestMemberPageShowsNoZxidBeforeTheMemberServes(t *testing.T) {
	s := open(t, servertest.Options{Voters: 3})
	s.create(s.connect(), "/orders", "")
	s.StopAll()
	s.Members[0].Start()
	s.visit("/console/member?id=1")
	s.see("Last zxid")
	s.await(`[...document.querySelectorAll("dt")].some(dt => dt.innerText === "Last zxid" && dt.nextSibling.innerText.startsWith("unknown"))`)
}

// countRequests makes the page count its requests to a path in window.requests.
const countRequests = `(original => {
	window.requests = 0;
	window.fetch = (address, options) => (address.pathname === %q && window.requests++, original(address, options));
	return true;
})(window.fetch)`

// confirmTwice submits the open dialog twice before the page can render again.
const confirmTwice = `(form => form && (form.requestSubmit(), form.requestSubmit(), true))(document.querySelector("dialog[open] form"))`

func TestMemberPageTransfersLeadership(t *testing.T) {
	s := open(t, servertest.Options{Voters: 3, Keys: map[string]string{"console.write": "true", "console.name": "test"}})
	from := s.Leader().ID
	to := from%3 + 1
	page := fmt.Sprint("/console/member?id=", to)
	s.visit(page)
	s.see("Unavailable: Writes are disabled in this tab")
	s.mayWrite()
	s.visit(page)
	eval[bool](s.tab, fmt.Sprintf(countRequests, "/console/api/member/transfer"))
	s.click(fmt.Sprint("Transfer leadership to server ", to))
	s.see(fmt.Sprintf("Server %d stops leading test, and server %d takes over", from, to))
	s.await(confirmTwice)
	s.see(fmt.Sprintf("Leadership moved from server %d to server %d", from, to))
	if n := eval[int](s.tab, "window.requests"); n != 1 {
		t.Errorf("a double click sent %d requests", n)
	}
	s.click(fmt.Sprint("Transfer leadership away from server ", to))
	s.see("The most up-to-date voter")
}

func TestMemberPageDownloadsABackup(t *testing.T) {
	s := open(t, servertest.Options{Keys: map[string]string{"backup.dir": "backups"}})
	s.visit("/console/member")
	s.see("A standalone server has no other member")
	s.see("scheduled-")
	eval[bool](s.tab, fmt.Sprintf(countRequests, "/backup"))
	eval[bool](s.tab, `(HTMLAnchorElement.prototype.click = function () { window.saved = this.download }, true)`)
	s.click("Download a backup")
	s.see("Back up the data of the standalone server?")
	s.await(confirmTwice)
	s.see("Downloaded and verified troupe-")
	if n, name := eval[int](s.tab, "window.requests"), eval[string](s.tab, "window.saved"); n != 1 || !strings.HasSuffix(name, ".backup") {
		t.Errorf("a double click sent %d requests and saved %q", n, name)
	}

	eval[bool](s.tab, `(original => (window.saved = "", window.fetch = async (address, options) => address.pathname === "/backup"
		? new Response("short", {headers: {snapshot_size: "100"}}) : original(address, options), true))(window.fetch)`)
	s.click("Download a backup")
	s.await(confirmTwice)
	s.see("No backup was saved. The download stopped after 5 B of 100 B")
	if name := eval[string](s.tab, "window.saved"); name != "" {
		t.Errorf("a truncated backup was saved as %q", name)
	}
}

func TestMemberPageExplainsMissingRoles(t *testing.T) {
	s := open(t, servertest.Options{Voters: 2, Keys: map[string]string{
		"admin.viewers": "ip:127.0.0.1", "console.write": "true", "backup.dir": "backups",
	}})
	s.visit("/console/member?id=1")
	for _, text := range []string{
		"A transfer requires the operator role, and you have the viewer role", "regardless of ACLs, so it requires the admin role",
		"Listing the scheduled backups requires the admin role", "Warnings are hidden, because log lines can contain node paths",
	} {
		s.see(text)
	}
	s.await(`document.querySelectorAll(".member-pair button:disabled").length === 2`)
}
