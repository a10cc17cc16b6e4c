package memberlist

import (
	"path/filepath"
	"slices"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/config"
)

// CompleteRecord stores the quorums that an old file may list, if the directory lacks that record and other files supply it. Without the
// record, a member ignores every static list with other voters. The shape of a list is not enough: an original of one voter looks like the
// survivor of three.
func CompleteRecord(store *persistence.Store, fsys disk.FS, c *config.Config) {
	kept, found, err := store.Membership()
	if !found || err != nil || (len(kept.Listed) == 0 && !c.Ensemble.ReconfigEnabled) {
		return // the peer reports a damaged file, and disregards one that an earlier release has stopped updating
	}
	record, hasOriginal := []string{quorum.Describe(kept.Current)}, false
	names, _ := filepath.Glob(c.File + ".dynamic.[0-9a-f]*")
	for _, name := range append(names, c.File+".bak") {
		if m, _, err := config.LoadDynamic(name); err == nil {
			record = append(record, quorum.Describe(m))
			hasOriginal = hasOriginal || m.Version <= quorum.FirstVersion
		}
	}
	unknown := slices.Contains(quorum.Listed(kept.Listed, kept.Configured), quorum.Unknown)
	if (unknown && hasOriginal) || isFirstList(kept, fsys, c) {
		slices.Sort(record)
		kept.Listed = slices.Compact(record)
		_ = store.SetMembership(kept) // after a failure, the member ignores more lists, and reports that
	}
}

// isFirstList reports whether a server that has always used "join" is now given a list of survivors. A server that joined with the vote of
// a lost member does not count, because that member's old file may have been put back.
func isFirstList(kept persistence.Memberships, fsys disk.FS, c *config.Config) bool {
	text, _ := disk.ReadSmallFile(fsys, c.JoinedPath(), 1<<20)
	joined, _, _ := config.ParseJoined(string(text))
	inherited := joined.Version != 0 && slices.Contains(joined.Voters(), messages.ServerID(c.Ensemble.MyID))
	rule, err := quorum.RuleOf(kept.Current)
	if err != nil || c.Join.Joined || inherited || !joined.Equal(kept.Configured) {
		return false
	}
	return !rule.Quorum(quorum.NewMajority(c.Ensemble.Membership.Voters()).Votes)
}
