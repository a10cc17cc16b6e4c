package operate

import (
	"strings"

	"github.com/troupekeeper/troupe/messages/text"
)

// OtherUsersWarning describes the users that an import or a restore admits to a subtree that they do not own.
func OtherUsersWarning(names []string) string {
	return "the source's ACLs admit users that do not own the destination's subtree: " + text.Printable(strings.Join(names, ", ")) +
		". If one is a former owner, replace its entries with troupe cli setAcl once the nodes are written"
}

// OtherUsersRisk returns OtherUsersWarning as a list for operate.RequireForce, which is empty if there are no names.
func OtherUsersRisk(names []string) []string {
	if len(names) == 0 {
		return nil
	}
	return []string{OtherUsersWarning(names)}
}
