package stage

import (
	"sync/atomic"

	"github.com/troupekeeper/troupe/messages"
)

// Keeper reports whether ClickHouse Keeper's extensions of the protocol may be used. All stages of a server share one value, which is
// safe for concurrent use. A nil Keeper reports false for everything.
//
// Ready can change in both directions while the server runs. It is up to date before a role serves its first client.
type Keeper struct {
	enabled bool
	// The field is negated so that a standalone server, which has no other members, needs no call of SetMembers.
	incapable atomic.Bool
}

// NewKeeper returns the Keeper of a standalone server whose setting keeper.compatible has the given value.
func NewKeeper(enabled bool) *Keeper { return &Keeper{enabled: enabled} }

// Enabled reports whether this server has the setting keeper.compatible.
func (k *Keeper) Enabled() bool { return k != nil && k.enabled }

// Knows reports whether this server accepts an operation from a client.
func (k *Keeper) Knows(op messages.OpCode) bool { return op.Known() || op.IsKeeper() && k.Enabled() }

// Ready reports whether every member of the ensemble, including observers, has the setting.
func (k *Keeper) Ready() bool { return k.Enabled() && !k.incapable.Load() }

// SetMembers records whether all members have the setting. It does nothing if k is nil.
func (k *Keeper) SetMembers(enabled bool) {
	if k != nil {
		k.incapable.Store(!enabled)
	}
}

// SetKeeper gives k to all stages.
func (o *Options) SetKeeper(k *Keeper) { o.Keeper, o.Conn.Keeper, o.Prep.Keeper = k, k, k }
