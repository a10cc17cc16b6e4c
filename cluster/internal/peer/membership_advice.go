package peer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// The reasons why a server does not use the voters in its configuration.
const (
	listIsOutdated  = "its configuration has an outdated member list"
	listIsOverruled = "the other members have overruled the edited member list in its configuration"
)

// listAdvice explains why a server uses the current voters instead of the configured ones. It cannot know which of them are intended, so
// it names the steps for both. It advises no edit: after a recovery, the list is current again once the lost members have returned, and a
// list of the only survivor would start a standalone server.
func listAdvice(reason string, configured, current messages.Membership) string {
	var commands, removals []string
	for _, m := range configured.Members {
		if slices.Contains(configured.Voters(), m.ID) != slices.Contains(current.Voters(), m.ID) {
			commands = append(commands, fmt.Sprintf("troupe cli reconfig -add '%d=%s'", m.ID, m))
		}
	}
	for _, id := range current.Voters() {
		if _, listed := configured.Member(id); !listed {
			removals = append(removals, fmt.Sprint("troupe leave ", id))
		}
	}
	commands = append(commands, removals...)
	if len(commands) == 0 {
		commands = []string{"troupe cli reconfig -file with the new groups and weights"}
	}
	return fmt.Sprintf("%s, so it uses the stored voters (%s); if those are intended, no action is needed; to change to the listed ones, "+
		"start a majority of the stored voters and any new servers, all with reconfigEnabled=true, and run this as a superuser, removing "+
		"stopped servers first: %s", reason, quorum.Describe(current), strings.Join(commands, " && "))
}
