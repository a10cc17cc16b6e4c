package backup

import (
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence"
	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/feature"
)

const (
	// recentLoss is how long the backups of an earlier ensemble are reported by an ensemble in which clients have created nodes.
	recentLoss = 7 * 24 * time.Hour
	// maxSystemNodes is the number of nodes in an empty ensemble that has stored users and limits.
	maxSystemNodes = 8
	// sampledNodes limits the top-level nodes that are searched for the oldest creation time.
	sampledNodes = 1000
)

// ensemble describes this ensemble for a comparison with the backups of others.
type ensemble struct {
	id          messages.EnsembleID
	members     messages.Membership
	since       time.Time // it has been running since this time or longer
	systemNodes uint64    // a backup with more nodes has data of clients
	restored    bool
	empty       bool // clients have created no nodes
}

func describe(env *feature.Env, state *tree.Shared, now time.Time) ensemble {
	status, _ := env.Ensemble()
	own := ensemble{id: env.Store.EnsembleID(), members: status.Members, since: now}
	state.Read(func(t *tree.Tree) {
		root, _ := t.LookupString(messages.RootPath)
		quota, _ := t.LookupString(messages.QuotaPath) // a restore sets the mzxid of every node, and clients do not write to this one
		own.restored, own.empty = t.ForkPoint() != 0 || persistence.IsRestore(quota.Mzxid()), root.NumChildren() == 1
		if _, recovered := t.LookupString(messages.RecoveryPath); recovered && !own.empty { // the survivors may have lost the former id
			own.restored = true
		}
		own.systemNodes = uint64(min(t.Summary().Nodes, maxSystemNodes))
		left := sampledNodes
		root.Children(func(n tree.Node) bool { // the nodes may be older than the backups that retention has left
			if ms := n.Stat().Ctime; ms != 0 && ms < own.since.UnixMilli() && string(n.Name()) != messages.SystemPath[1:] {
				own.since = time.UnixMilli(ms)
			}
			left--
			return left > 0
		})
	})
	return own
}

// notRestored reports that this ensemble started empty next to the backups of another one, which it may have replaced. That is certain
// enough to degrade the status if the two have a member address in common, or if an empty standalone server follows a standalone server.
func notRestored(env *feature.Env, listed []file.Info) []feature.Finding {
	view, id, now := env.View(), env.Store.EnsembleID(), time.UnixMilli(env.Runtime.Clock.WallMs())
	if view == nil || id == 0 || !slices.ContainsFunc(listed, func(b file.Info) bool { return b.Ensemble != id }) {
		return nil
	}
	own := describe(env, view.Tree, now)
	candidates := predecessors(listed, own, now)
	startedWithData := own.since.Before(time.UnixMilli(env.Store.Identity().Roster.CreatedMs)) && !own.empty
	if own.restored || startedWithData || len(candidates) == 0 || now.Sub(own.since) > recentLoss {
		return nil
	}
	dir := env.Config.Backup.Dir
	if full, err := filepath.Abs(dir); err == nil && !bucket.IsURL(dir) {
		dir = full
	}
	return []feature.Finding{restoreAdvice(dir, candidates, own, now)}
}

// restoreAdvice suggests a restore of the first candidate. A backup does not show whether the log after it has data of clients, so the
// advice mentions the other candidates too.
func restoreAdvice(dir string, candidates []file.Info, own ensemble, now time.Time) feature.Finding {
	earlier := candidates[0]
	recent, sameMembers := now.Sub(earlier.Time) < recentLoss, shareAddress(earlier.Members, own.members)
	f := feature.Finding{
		Code: "backup_not_restored", Degraded: sameMembers && (own.empty || (recent && earlier.Members != "")),
		Text: fmt.Sprintf("this ensemble started empty, but backup.dir has backups of ensemble %v until %s (zxid %v); if that one has lost its "+
			"disks, stop the clients and run troupe backup restore (see troupe help disaster-recovery)",
			earlier.Ensemble, stamp(earlier.Time), earlier.Zxid),
		Next: fmt.Sprintf("troupe backup restore %s --from-ensemble %v", text.ShellWord(dir), earlier.Ensemble),
	}
	if len(candidates) > 1 {
		f.Text += fmt.Sprintf("; it also has backups of %s, which troupe backup list shows, so compare them with --dry-run first",
			text.Plural(len(candidates)-1, "other earlier ensemble"))
	}
	return f
}

// predecessors returns the newest backup of each ensemble that this one may have replaced, the most likely first. It prefers an ensemble
// with data of clients, then one with the same members, then the latest. Among those with empty backups it prefers the earliest, because
// the later ones started next to its backups, like this one. An ensemble that has run alongside this one does not count. listed is sorted
// by zxid.
func predecessors(listed []file.Info, own ensemble, now time.Time) (found []file.Info) {
	if i := slices.IndexFunc(listed, func(b file.Info) bool { return b.Ensemble == own.id }); i >= 0 && listed[i].Time.Before(own.since) {
		own.since = listed[i].Time
	}
	excluded := map[messages.EnsembleID]bool{0: true, own.id: true}
	for _, b := range listed {
		excluded[b.Ensemble] = excluded[b.Ensemble] || (b.Time.After(own.since) && !b.Time.After(now))
	}
	for _, b := range slices.Backward(listed) {
		if !excluded[b.Ensemble] {
			found = append(found, b)
		}
		excluded[b.Ensemble] = true // its other backups are older
	}
	rank := func(b file.Info) []int64 {
		var same int64
		if shareAddress(b.Members, own.members) {
			same = 1
		}
		if b.Nodes > own.systemNodes {
			return []int64{1, same, b.Time.UnixMilli()}
		}
		return []int64{0, same, -b.Time.UnixMilli()}
	}
	slices.SortStableFunc(found, func(x, y file.Info) int { return slices.Compare(rank(y), rank(x)) })
	return found
}

// shareAddress reports whether the membership in a backup has an address of one of the members, or whether both are empty.
func shareAddress(text string, members messages.Membership) bool {
	then, _ := messages.ParseMembership(text) // empty if it is invalid
	for _, old := range then.Members {
		if len(then.Members) > 1 && net.ParseIP(old.Addresses[0].Host).IsUnspecified() {
			continue // unrelated ensembles have the same wildcard in a member's own line
		}
		if slices.ContainsFunc(members.Members, func(m messages.Member) bool { return slices.Contains(m.Addresses, old.Addresses[0]) }) {
			return true
		}
	}
	return len(then.Members)+len(members.Members) == 0
}

func stamp(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 MST") }
