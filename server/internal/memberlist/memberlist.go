package memberlist

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/admin/command"
	"github.com/troupekeeper/troupe/server/internal/feature"
)

// Start starts the feature that reports a list which the member ignores.
func Start(env *command.Environment) (feature.Parts, error) {
	return feature.Parts{Findings: func() []feature.Finding {
		now, _ := env.Ensemble()
		if now.ListAdvice == "" {
			return nil
		}
		return []feature.Finding{{Code: "outdated_member_list", Text: now.ListAdvice}}
	}}, nil
}

// CheckStandalone returns an error if the configuration may date from before a standalone server grew to an ensemble. The server would
// accept writes next to that ensemble's leader. A directory without myid is a copy, or has been detached on purpose.
func CheckStandalone(store *persistence.Store, fsys disk.FS, dataDir string) error {
	kept, _, _ := store.Membership() // a damaged file proves no reconfiguration
	grown := kept.Current.Version > quorum.FirstVersion && len(kept.Current.Voters()) > 1
	self := store.Identity().AdmittedAs
	joinedLater := !slices.Contains(kept.Configured.Voters(), self) && slices.Contains(kept.Current.Voters(), self)
	myid := filepath.Join(dataDir, "myid")
	if _, err := fsys.Stat(myid); err == nil && grown && !joinedLater && startedStandalone(store) {
		return fmt.Errorf("the configuration is that of a standalone server, but %s belongs to an ensemble with the voters %s: restore the "+
			"member's configuration. To run standalone, stop all other members permanently, and remove %s",
			dataDir, quorum.Describe(kept.Current), myid)
	}
	return nil
}

// startedStandalone reports whether the data has a node from epoch 0, which no leader uses.
func startedStandalone(store *persistence.Store) bool {
	if nodes, err := store.ReadTree(); err == nil { // the role reports data that does not load
		for _, n := range nodes.Walk {
			if n.Czxid() != 0 && n.Czxid().Epoch() == 0 {
				return true
			}
		}
	}
	return false
}
