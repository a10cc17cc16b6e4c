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
		if !now.OutdatedList {
			return nil
		}
		text := fmt.Sprintf("its configuration has an outdated member list, so it uses the stored voters (%s): copy the members from "+
			"`troupe cli config` into its configuration, and restart it", quorum.Describe(now.Members))
		return []feature.Finding{{Code: "outdated_member_list", Text: text}}
	}}, nil
}

// CheckStandalone returns an error if a member of a reconfigured ensemble would start standalone, and so accept writes next to its leader.
// A directory without myid is a copy, or has been detached on purpose.
func CheckStandalone(store *persistence.Store, fsys disk.FS, dataDir string) error {
	kept, _, _ := store.Membership() // a damaged file proves no reconfiguration
	voters := quorum.Describe(kept.Current)
	reconfigured := slices.ContainsFunc(kept.Listed, func(listed string) bool { return listed != voters && listed != quorum.Unknown })
	myid := filepath.Join(dataDir, "myid")
	if _, err := fsys.Stat(myid); err == nil && reconfigured && len(kept.Current.Voters()) > 1 {
		return fmt.Errorf("the configuration is that of a standalone server, but %s belongs to an ensemble with the voters %s: restore the "+
			"member's configuration. To run standalone, stop all other members permanently, and remove %s", dataDir, voters, myid)
	}
	return nil
}
