package cluster

import (
	"github.com/troupekeeper/troupe/cluster/internal/peer"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// MembershipView is one server's knowledge of its ensemble's members: the membership in effect, and a proposed one that may already be in
// effect elsewhere.
type MembershipView struct{ membershipView }

// membershipView keeps the name of the embedded field unexported.
type membershipView = peer.MembershipView

// NewMembershipView creates the view of a server that starts. The stored membership, if it was found, counts as long as the configured one
// is unchanged or outdated. Otherwise an operator has edited the configuration, which then counts, and edited is true.
func NewMembershipView(self messages.ServerID, configured messages.Membership, stored persistence.Memberships, found bool,
) (v MembershipView, edited bool) {
	v.membershipView, edited = peer.NewMembershipView(self, configured, stored, found)
	return v, edited
}
