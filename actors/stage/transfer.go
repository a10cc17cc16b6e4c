package stage

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
)

// HoldPrep makes prep postpone all further requests. Prep sends PrepHeld after it has sent all earlier results.
type HoldPrep struct{}

// ReleasePrep makes prep resume, starting with the postponed requests.
type ReleasePrep struct{}

// PrepHeld confirms HoldPrep. It reaches the leader actor after all results that prep produced before it was held.
type PrepHeld struct {
	Owners []messages.SessionOwnership // the server that each session's client is connected to, sorted by session
}

// HoldWrites makes the request processor send writes to the commit processor only.
type HoldWrites struct{}

// Quiesce asks the sync stage, or the commit and final stages, to finish all earlier work and then send Quiet to the address in the To
// field.
type Quiesce struct{ To *actor.PID }

// Quiet is the response to Quiesce. Stage is NameSync or NameFinal.
type Quiet struct{ Stage string }

// Relink gives a stage or a connection its new neighbors and the server's new role.
type Relink struct {
	Links Links
	Role  Role
	Epoch uint32
}

// Relink updates env for the new role. It clears env.ZooKeeper, because the new leader is a member of this server's own ensemble.
func (env *Env) Relink(m Relink) {
	env.Links, env.Role, env.Epoch, env.ZooKeeper = m.Links, m.Role, m.Epoch, nil
}
