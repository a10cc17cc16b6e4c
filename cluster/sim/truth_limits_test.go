package sim

import (
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/messages"
)

// This file exempts what no member can observe from the check of L4. The manual states each limit, and the statistics count its uses.

// excuseFirewall reports whether a machine that looks stopped is running. A firewall that resets the election link and refuses new
// connections cannot be distinguished from a process that has ended.
func (d *deployment) excuseFirewall(from, to *server) bool {
	if to == nil || !to.up() || !d.net.Impaired(from.name, to.name) {
		return false
	}
	d.stats.add("status limit: a firewall looks like a stopped member")
	return true
}

// excuseOutdated discards the verdict of a server that has missed a change of the voters and finds no leader among those that it knows.
func (d *deployment) excuseOutdated(a *guarantees.Answer) {
	if d.liveness == nil || !d.plan.reconfig || a.Verdict != "down" || a.Leader != 0 {
		return
	}
	if !slices.EqualFunc(a.Voters, d.members().Voters(), func(x int, y messages.ServerID) bool { return x == int(y) }) {
		d.stats.add("status limit: a server knows only former voters")
		a.Verdict = ""
	}
}

// allowForGroups adapts an answer to the checker, which derives the failures that ok claims from a majority. With groups and weights, the
// report claims only what its field OneMoreLoss states.
func (d *deployment) allowForGroups(a *guarantees.Answer) {
	if a.Verdict == "ok" && len(d.members().Groups) > 0 {
		d.stats.add("status: ok with groups claims at most one failure")
		a.Verdict = "degraded"
	}
}

// endLatentFaults ends the faults between two followers that their election link survives. No other traffic uses that path until one of
// them leads. A firewall that stops only new connections is latent on every path that has its connections.
func (d *deployment) endLatentFaults() {
	for _, from := range d.servers {
		for _, to := range d.servers {
			if followsAndHears(from, to) && followsAndHears(to, from) && d.net.Impaired(from.name, to.name) {
				d.stats.add("status limit: a fault between followers is latent")
				d.net.Refuse(from.name, to.name, false)
				d.net.Throttle(from.name, to.name, 0)
				d.net.LoseLarge(from.name, to.name, 0)
			} else if from.serving() && to.leads() {
				d.net.Refuse(from.name, to.name, false)
			}
		}
	}
}

// followsAndHears reports whether s is a follower with an election link to the other server.
func followsAndHears(s, other *server) bool {
	if !s.up() {
		return false
	}
	contact, _ := s.life.board.Contact(other.id)
	return contact.Up && s.life.board.Status().State == messages.Following
}

// Status takes a refused connection for a stopped member only if the election link was closed, so the two endings must differ.
func TestContactTellsATimeoutFromAStop(t *testing.T) {
	w := newCalmWorld(3)
	w.pass(linkTimeout) // a quorum can serve before all links are up
	s := w.servers
	w.net.Partition([]string{s[0].name}, []string{s[1].name})
	s[2].kill("is killed")
	w.pass(2 * linkTimeout)
	for other, want := range map[*server]bool{s[1]: true, s[2]: false} {
		if contact, _ := s[0].life.board.Contact(other.id); contact.Up || contact.TimedOut != want {
			t.Errorf("the contact with %s is %+v", other.name, contact)
		}
	}
	for _, s := range w.servers {
		s.kill("is killed at the end of the run")
	}
}
