//go:build browser

package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/troupekeeper/troupe/server/servertest"
)

// seeVerdict waits until the header and the tab's title show a verdict, and the tab's icon has a color.
func (b *tab) seeVerdict(word, color string) {
	b.t.Helper()
	b.await(fmt.Sprintf(`document.querySelector("header a.top-health[href='/']")?.innerText === %[1]q && document.title.startsWith(%[1]q) &&
		decodeURIComponent(document.querySelector("link[rel=icon]").href).includes(%[2]q)`, word, color))
}

// TestHealthInTheHeader checks that a page other than the overview follows the verdict, also after its own server stops.
func TestHealthInTheHeader(t *testing.T) {
	s := open(t, servertest.Options{Voters: 3})
	s.visit("/console/help")
	s.seeVerdict("Healthy", "#2f9150")
	s.Members[2].Stop()
	s.seeVerdict("Degraded", "#c77c00")
	s.Members[1].Stop()
	s.seeVerdict("Down", "#d3362c")
	s.Members[0].Stop()
	s.seeVerdict("No response", "#d3362c")
}

// TestHealthOfAHungServer checks that the last verdict does not remain if requests get no response, and that the page recovers.
func TestHealthOfAHungServer(t *testing.T) {
	s := open(t, servertest.Options{})
	s.visit("/console/clients")
	s.seeVerdict("Healthy", "#2f9150")
	eval[bool](s.tab, `(real => {
		window.resume = () => Object.assign(window, real);
		window.fetch = (_, {signal}) => new Promise((_, reject) => signal?.addEventListener("abort", () => reject(signal.reason)));
		window.setTimeout = (f, ms) => real.setTimeout.call(window, f, ms / 20);
		return true;
	})({fetch, setTimeout})`)
	s.seeVerdict("No response", "#d3362c")
	s.see("This page was last updated at")
	eval[bool](s.tab, `(resume(), true)`)
	s.seeVerdict("Healthy", "#2f9150")
}

// TestHeaderOnAPhone checks that the header has two rows even with a long name, and that its menu offers the remaining controls.
func TestHeaderOnAPhone(t *testing.T) {
	const name = "orders-production-eu-central-1-secondary"
	s := open(t, servertest.Options{Keys: map[string]string{"console.name": name, "console.write": "true"}})
	do(s.tab, "set the size", chromedp.EmulateViewport(390, 800))
	s.visit("/console/locks")
	s.seeVerdict("Healthy", "#2f9150")
	s.await(`document.querySelector(".top").offsetHeight < 90 && document.documentElement.scrollWidth <= innerWidth`)
	s.click("Menu")
	s.click("Read-only")
	s.click("Enable writes to " + name)
	s.focus("Menu (writes enabled)")
}

// TestLoginOnASASLEnsemble checks that each failed login is explained and can be repeated, and that a client's password opens the nodes.
func TestLoginOnASASLEnsemble(t *testing.T) {
	s := open(t, servertest.Options{Keys: map[string]string{
		"sasl.users": "amy", "sasl.passwords": "amy-secret", "sessionRequireClientSASLAuth": "true",
	}})
	login := func(button, user, password string) {
		t.Helper()
		s.click(button)
		s.await(`document.querySelector("dialog[open]") !== null`)
		s.fill("User", user)
		s.fill("Password", password)
		s.keys("\r")
	}
	s.visit("/console/nodes")
	login("Log in to see nodes", "ami", "amy-secret")
	s.see("You are logged in as digest:ami, which is not such a user")
	login("Log in as another user", "amy", "wrong")
	s.see("the user name or password is wrong")
	s.click("Cancel")
	login("Log in as another user", "amy", "amy-secret")
	s.see("sasl:amy · log out")
	s.see("zookeeper")
	s.seeVerdict("Healthy", "#2f9150")
}

func TestTheNameIsNotCutOff(t *testing.T) {
	s := open(t, servertest.Options{Keys: map[string]string{
		"console.name": "orders_production_eu_central_1_secondary_blue_2026", "console.write": "true",
	}})
	s.visit("/console/locks")
	s.seeVerdict("Healthy", "#2f9150")
	for _, width := range []int64{320, 390, 701, 900, 1279, 1280, 1920} {
		do(s.tab, "set the size", chromedp.EmulateViewport(width, 800))
		s.await(fmt.Sprintf(`(e => innerWidth === %d && e.scrollWidth <= e.clientWidth && document.documentElement.scrollWidth <= innerWidth)(
			document.querySelector(".top .name"))`, width))
	}
}

// TestPagesWithoutAQuorum checks that the notice appears on an open page, and disappears with the outage.
func TestPagesWithoutAQuorum(t *testing.T) {
	s := open(t, servertest.Options{Voters: 3})
	s.visit("/console/clients")
	s.seeVerdict("Healthy", "#2f9150")
	s.Members[2].Stop()
	s.Members[1].Stop()
	s.see("This server has no quorum.")
	s.click("Nodes")
	s.see("because it has no quorum")
	s.Members[1].Start()
	s.await(`!document.body.innerText.includes("no quorum")`)
}

func TestNavigationFitsAPhone(t *testing.T) {
	s := open(t, servertest.Options{})
	s.visit("/console/locks")
	for _, width := range []int64{320, 360, 390} {
		do(s.tab, "set the size", chromedp.EmulateViewport(width, 800))
		s.await(fmt.Sprintf(`(e => innerWidth === %d && e?.scrollWidth <= e?.clientWidth)(document.querySelector(".top nav"))`, width))
	}
}
