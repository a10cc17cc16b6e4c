//go:build browser

package browser

import (
	"testing"

	"github.com/troupekeeper/troupe/server"
)

// TestOverviewFollowsTheEnsemble checks that problems appear without a click, and that the last status stays visible after the server
// stops.
func TestOverviewFollowsTheEnsemble(t *testing.T) {
	s := open(t, server.EmbedOptions{Servers: 3})
	s.visit("/")
	s.see("3 of 3 voters are in step")
	s.StopServer(3)
	s.see("One more loss stops writes: 2 of 3 voters are in step.")
	s.see("troupe status 3 --admin " + s.Server(1).AdminAddress())
	s.StopServer(2)
	s.see("nothing can be written until enough of them are back")
	s.see("can't be told while nobody is served")
	s.StopServer(1)
	s.see("This picture is of")
	s.see("Ask another: server 2 server 3")
}
