//go:build browser

package browser

import (
	"fmt"
	"testing"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestEndOfALocksHolder checks that the page finds a lock, names its holder and the next waiter, and closes the holder's session once
// writing is enabled.
func TestEndOfALocksHolder(t *testing.T) {
	s := open(t, servertest.Options{Keys: map[string]string{"console.write": "true", "console.name": "orders"}})
	holder, next := s.connect(), s.connect()
	s.create(holder, "/locks", "", "/locks/<i>billing", "")
	for i, c := range []*client.Client{holder, next} {
		name := fmt.Appendf(nil, "<u>worker %d", i+1)
		if _, err := c.Create(t.Context(), "/locks/<i>billing/lock-", name, client.EphemeralSequential); err != nil {
			t.Fatal(err)
		}
	}
	held, _ := holder.Session()
	waits, _ := next.Session()
	s.visit("/console/locks")
	s.see("<u>worker 1")
	s.click("/locks/<i>billing")
	s.see("<u>worker 2")
	s.see("waiting for #1")
	s.await(`![...document.querySelectorAll("button")].some(b => b.innerText === "Close session")`)
	s.click("Read-only")
	s.click("Enable writes to orders")
	s.click("Close session " + held.String())
	s.see("will pass to <u>worker 2, session " + waits.String())
	s.click("Close the session")
	s.await(`document.querySelectorAll("tbody tr").length === 1 && document.querySelector("tbody").innerText.includes("holder")`)
	<-holder.Done()
}

func TestOwnersAreNotAQueue(t *testing.T) {
	s := open(t, servertest.Options{})
	c := s.connect()
	s.create(c, "/rs", "", "/members", "")
	nodes := map[string]client.Mode{"/rs/rs1,16020,1767500000000": client.Ephemeral, "/members/m-": client.EphemeralSequential}
	for path, mode := range nodes {
		if _, err := c.Create(t.Context(), path, []byte("<u>worker"), mode); err != nil {
			t.Fatal(err)
		}
	}
	s.visit("/console/locks?path=/rs")
	s.see("1 ephemeral node")
	s.see("<u>worker")
	s.visit("/console/locks?path=/members")
	s.see("match no known recipe")
}
