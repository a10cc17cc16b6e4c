package stage

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
)

// ChangeMembers asks a leader's prep for a reconfiguration on behalf of the server itself, so no ACL is checked. Prep calls Done, which
// must not block, with either the version that the new membership will have once committed, or an error.
type ChangeMembers struct {
	Change messages.MembershipChange
	Done   func(version messages.Zxid, err error)
}

// Prep returns the prep stage of a leader or standalone server.
func (l *Links) Prep() *actor.PID {
	if l.Custom != nil && len(l.Custom.BeforePrep) > 0 {
		return l.Custom.BeforePrep[len(l.Custom.BeforePrep)-1]
	}
	return l.Writes
}
