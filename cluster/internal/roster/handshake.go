package roster

import (
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

// ResetRemedy describes how an operator turns a server into a new member.
const ResetRemedy = "move the troupe directory out of its dataDir and dataLogDir"

// ErrRetry marks a refusal that is temporary. The handshake has given a server the information that it lacked, so the next attempt can
// succeed.
var ErrRetry = errors.New("retrying")

// Check returns the reason why two servers must not have a link, or nil. Both sides get the same result.
func Check(a, b *messages.Credentials) error {
	if a.Server > b.Server {
		a, b = b, a
	}
	if Conflict(a.Roster, b.Roster) {
		return fmt.Errorf("ensemble id mismatch: server %d belongs to ensemble %v and server %d to ensemble %v; check the volumes and "+
			"addresses of both. To make one of them join the other's ensemble, stop it and %s",
			a.Server, a.Roster.Ensemble, b.Server, b.Roster.Ensemble, ResetRemedy)
	}
	merged := Merge(a.Roster, b.Roster)
	for _, c := range []*messages.Credentials{a, b} {
		if StandingOf(c, merged) == Replaced {
			return ReplacedError(c, merged)
		}
	}
	for _, c := range []*messages.Credentials{a, b} {
		if StandingOf(c, merged) == New && StandingOf(c, c.Roster) == Voting {
			return fmt.Errorf("server %d has a new data directory and must withdraw its vote first; %w", c.Server, ErrRetry)
		}
	}
	return nil
}

// ReplacedError describes a directory whose standing is Replaced.
func ReplacedError(c *messages.Credentials, r messages.Roster) error {
	e, _ := Entry(r, c.Server)
	return fmt.Errorf("data directory %v of server %d was replaced by %v and cannot vote again; stop that server. To add it back as a new "+
		"member, %s", c.Directory, c.Server, e.Directory, ResetRemedy)
}
