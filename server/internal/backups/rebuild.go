package backups

import (
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/admin/command"
	"github.com/troupekeeper/troupe/server/bucket"
	"github.com/troupekeeper/troupe/server/internal/feature"
)

// recentLoss is how long the backups of an earlier ensemble degrade the status of an ensemble in which clients have created nodes.
const recentLoss = 7 * 24 * time.Hour

// notRestored reports that this ensemble started empty next to the backups of another one, which it may have replaced. That is certain
// enough to degrade the status if the two have a member address in common, or if an empty standalone server follows a standalone server.
func notRestored(env *command.Environment, listed []file.Info) []feature.Finding {
	view, id := env.View(), env.Store.EnsembleID()
	if view == nil || id == 0 {
		return nil
	}
	var restored, empty bool
	view.Tree.ReadSystem(func(t *tree.Tree) {
		root, _ := t.LookupString(messages.RootPath)
		quota, _ := t.LookupString(messages.QuotaPath) // a restore sets the mzxid of every node, and clients do not write to this one
		restored, empty = t.ForkPoint() != 0 || persistence.IsRestore(quota.Mzxid()), root.NumChildren() == 1
	})
	status, _ := env.Ensemble()
	earlier, sameMembers := predecessor(listed, id, status.Members)
	if restored || earlier.Ensemble == 0 {
		return nil
	}
	dir := env.Config.Backup.Dir
	if full, err := filepath.Abs(dir); err == nil && !bucket.IsURL(dir) {
		dir = full
	}
	recent := time.UnixMilli(env.Runtime.Clock.WallMs()).Sub(earlier.Time) < recentLoss
	return []feature.Finding{{
		Code: "backup_not_restored", Degraded: sameMembers && (empty || (recent && earlier.Members != "")),
		Text: fmt.Sprintf("this ensemble started empty, but backup.dir has backups of ensemble %v until %s; if that one has lost its disks, "+
			"stop the clients and run troupe backup restore (see troupe help disaster-recovery)", earlier.Ensemble, stamp(earlier.Time)),
		Next: fmt.Sprintf("troupe backup restore %s --from-ensemble %v", dir, earlier.Ensemble),
	}}
}

// predecessor returns the newest backup of the ensemble that the one with the given id and members has most likely replaced, or the zero
// value. An ensemble with other members does not count if it has saved a backup since this one's first, because it is still running.
func predecessor(listed []file.Info, id messages.EnsembleID, members messages.Membership) (found file.Info, sameMembers bool) {
	first := slices.IndexFunc(listed, func(b file.Info) bool { return b.Ensemble == id })
	running := map[messages.EnsembleID]bool{}
	for _, b := range listed {
		running[b.Ensemble] = running[b.Ensemble] || (first >= 0 && b.Time.After(listed[first].Time))
	}
	for _, b := range listed {
		same := shareAddress(b.Members, members)
		if b.Ensemble == 0 || b.Ensemble == id || (running[b.Ensemble] && (!same || b.Members == "")) {
			continue
		}
		if (same && !sameMembers) || (same == sameMembers && b.Time.After(found.Time)) {
			found, sameMembers = b, same
		}
	}
	return found, sameMembers
}

// shareAddress reports whether the membership in a backup has an address of one of the members, or whether both are empty.
func shareAddress(text string, members messages.Membership) bool {
	then, _ := messages.ParseMembership(text) // empty if it is invalid
	for _, old := range then.Members {
		if slices.ContainsFunc(members.Members, func(m messages.Member) bool { return slices.Contains(m.Addresses, old.Addresses[0]) }) {
			return true
		}
	}
	return len(then.Members)+len(members.Members) == 0
}

func stamp(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 MST") }
