//go:build browser

package browser

import (
	"testing"

	"github.com/troupekeeper/troupe/server/servertest"
)

func TestLimitOnAnAdminIsRefused(t *testing.T) {
	keys := map[string]string{"console.name": "orders", "console.write": "true", "admin.admins": "ip:127.0.0.1"}
	s := open(t, servertest.Options{Keys: keys})
	s.connect()
	s.visit("/console/clients")
	s.click("Read-only")
	s.click("Enable writes to orders")
	s.click("Limit address 127.0.0.1")
	s.click("Add the limit")
	s.see("no limit applies to admins")
}

func TestLimitAClient(t *testing.T) {
	s := open(t, servertest.Options{Keys: map[string]string{"console.name": "orders", "console.write": "true"}})
	if err := s.connect().AddAuth(t.Context(), "digest", []byte("<b>ann:secret")); err != nil {
		t.Fatal(err)
	}
	s.visit("/console/clients")
	s.see("digest:<b>ann")
	if eval[bool](s.tab, `document.querySelector("td button") !== null`) {
		t.Error("a read-only page offers to add a limit")
	}
	s.click("Read-only")
	s.click("Enable writes to orders")
	s.click("Limit address 127.0.0.1")
	s.await(`document.querySelector("dialog[open]") !== null`)
	s.fill("Requests per second", "25")
	s.click("Add the limit")
	s.seeIn(".limits", "25 requests/s")

	s.visit("/console/clients?group=user")
	s.click("Limit user digest:<b>ann")
	s.await(`(e => e && (e.value = "block", e.dispatchEvent(new Event("input"))))(document.querySelector("dialog [aria-label=Effect]"))`)
	s.see("Requests wait until the limit ends.")
	s.click("Add the limit")
	s.seeIn(".limits", "blocked")
	for _, selector := range []string{"address 127.0.0.1", "user digest:<b>ann"} {
		s.click("Remove the limit on " + selector)
		s.click("Remove the limit")
		s.await(`document.querySelector("dialog") === null`)
	}
	s.await(`document.querySelector(".limits") === null`)
}
