//go:build browser

package browser

import (
	"testing"

	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
)

// TestEndOfALocksHolder checks that the page finds a lock, shows the next waiter, and closes the holder's session once writing is
// enabled.
func TestEndOfALocksHolder(t *testing.T) {
	s := open(t, server.EmbedOptions{Keys: map[string]string{"console.write": "true", "console.name": "orders"}})
	holder, next := s.connect(), s.connect()
	s.create(holder, "/locks", "", "/locks/<i>billing", "")
	for _, c := range []*client.Client{holder, next} {
		if _, err := c.Create(t.Context(), "/locks/<i>billing/lock-", nil, client.EphemeralSequential); err != nil {
			t.Fatal(err)
		}
	}
	held, _ := holder.Session()
	waits, _ := next.Session()
	s.visit("/console/locks")
	s.click("/locks/<i>billing")
	s.see("waits for 1")
	s.await(`![...document.querySelectorAll("button")].some(b => b.innerText === "End session")`)
	s.click("Read-only")
	s.click("Change orders")
	s.click("End session " + held.String())
	s.see("passes on to " + waits.String())
	s.click("End the session")
	s.await(`document.querySelectorAll("tbody tr").length === 1 && document.querySelector("tbody").innerText.includes("holds it")`)
	<-holder.Done()
}
