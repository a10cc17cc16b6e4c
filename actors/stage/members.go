package stage

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
)

// ChangeMembers asks a leader's prep for a reconfiguration on behalf of the server itself, so no ACL is checked. Prep calls Done with
// either an error or the version that the new membership will have once it is committed. Done must not block.
type ChangeMembers struct {
	Change messages.MembershipChange
	Done   func(version messages.Zxid, err error) // may be nil
}

// Prep returns the prep stage of a leader or standalone server.
func (l *Links) Prep() *actor.PID {
	if l.Custom != nil && len(l.Custom.BeforePrep) > 0 {
		return l.Custom.BeforePrep[len(l.Custom.BeforePrep)-1]
	}
	return l.Writes
}
