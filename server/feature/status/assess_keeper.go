package status

import (
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
)

// KeeperFlagsOff is the code of the finding that a member keeps ClickHouse Keeper's feature flags off.
const KeeperFlagsOff = "keeper_flags_off"

// Keeper is the state of ClickHouse Keeper's extensions on a server with keeper.compatible=true.
type Keeper struct {
	Ready    bool            `json:"ready"`    // it advertises the feature flags
	Blockers []KeeperBlocker `json:"blockers"` // members that keep the flags off
}

// KeeperBlocker is a member that is not known to have keeper.compatible=true.
type KeeperBlocker struct {
	Server messages.ServerID `json:"server"`
	Reason string            `json:"reason"` // not_seen or not_set
}

const (
	blockerNotSeen = "not_seen"
	blockerNotSet  = "not_set"
)

var blockerTexts = map[string]string{
	blockerNotSeen: "is not known to support them: start it with this release and keeper.compatible=true, or remove it from the ensemble",
	blockerNotSet:  "last ran without keeper.compatible=true: set the key and restart that server",
}

// keeper returns this server's Keeper state, or nil if it does not have the setting.
func (c *Collector) keeper() *Keeper {
	if !c.from.Keeper.Enabled() {
		return nil
	}
	s, _ := c.env.Ensemble()
	return &Keeper{Ready: c.from.Keeper.Ready(), Blockers: keeperBlockers(s.KeeperBlockers)}
}

func keeperBlockers(members []cluster.KeeperBlocker) []KeeperBlocker {
	list := []KeeperBlocker{}
	for _, m := range members {
		reason := blockerNotSet
		if m.Features == 0 {
			reason = blockerNotSeen
		}
		list = append(list, KeeperBlocker{m.Server, reason})
	}
	return list
}

// keeperFlags adds a note for each member that keeps the feature flags off. Only servers that follow the leader have current knowledge.
func (a *assessment) keeperFlags() {
	for _, id := range a.ids() {
		f := a.answers[id].Facts
		if f == nil || f.Keeper == nil || !a.inSync(id) {
			continue
		}
		for _, b := range f.Keeper.Blockers {
			if text, known := blockerTexts[b.Reason]; known && !a.has(KeeperFlagsOff, b.Server) {
				a.find(KeeperFlagsOff, Note, b.Server, "ClickHouse Keeper's feature flags are off because server %d %s", b.Server, text)
			}
		}
	}
}
