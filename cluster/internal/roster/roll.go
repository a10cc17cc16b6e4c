package roster

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// Copying, swapping or replacing directories can leave too few admitted ones for a quorum. A roll call then admits the present directories
// (cluster/zab/leader_roll_call.go, scenarios leader/roll_call*). It replaces the quorum with the presence of every voter, which has to
// prove the following:
//
//   - No present server has a newer history. Every voter promises, and the leader yields to any complete copy of the ensemble's history.
//     Empty, restored and partly synchronized directories support another candidate and never lead. A server counts as absent if its
//     files are damaged, or if it has a partial history that is newer than the winner's (election.History). "troupe recover" then decides.
//   - No write is lost by accident. An acknowledged write is on a quorum, so the voters that have lost their data must not be one. A wiped
//     majority therefore waits for "troupe recover", which announces the loss: the survivor may be behind, and the volumes may only be
//     unmounted. A voter that never had a directory has lost nothing. Nothing is lost either if a present server was part of every quorum
//     when it last served, as after shrinking to one or two servers. A copy is taken as the operator's choice of data, as in ZooKeeper.
//     A voter whose record of the log's end is lost counts as complete for the others, because full disks can damage that record on all of
//     them. It takes part only if it is no quorum together with the voters that have lost their data.
//   - The former directories elect no second leader. A minority of them needs a present server, and every present server stores the new
//     entries before any is admitted. A majority of them no longer runs if its addresses have new occupants, and a disputed id counts as
//     absent. If that majority's addresses have changed while another voter has stayed, the ensemble waits for "troupe recover". If all
//     addresses have changed, the ensemble is a move or a clone, and stopping the original is the operator's task. A wildcard in a server's
//     own line hides its address, so that server is assumed to have moved if any other voter has. If only such servers have moved, the move
//     is not detected.
//   - All voters mean the same voters. A server that lists others counts as absent, and a proposed membership adds its voters.
//   - Zxids are not reused. The former directories may have promised and used later epochs, so the term skips 100 epochs.
//   - Any later quorum has the history. The roster changes only after every voter has synchronized.
//
// With one voter absent there is no roll call, because that voter and a lost directory may have been the quorum of a write. A roll call
// starts no timeline. Copies keep the directory id of their original, so one that later moves between those members gets a new id at
// startup.

// Roll describes the voters that a server is connected to, including itself.
type Roll struct {
	Roster  messages.Roster // merged from the rosters of all present servers
	Members messages.Membership
	Rules   []quorum.Rule
	// Present has the credentials of each connected voter. The value is nil if they were not recorded, as on a link from before a takeover
	// from ZooKeeper.
	Present map[messages.ServerID]*messages.Credentials
	// Incomplete lists the present voters that report that they may have lost a part of their data.
	Incomplete []messages.ServerID
}

// Voters returns the voters of all rules, in ascending order.
func (r *Roll) Voters() (all []messages.ServerID) {
	for _, rule := range r.Rules {
		all = append(all, rule.Voters()...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Absent returns the voters that are not present.
func (r *Roll) Absent() []messages.ServerID {
	return slices.DeleteFunc(r.Voters(), func(id messages.ServerID) bool { _, present := r.Present[id]; return present })
}

// Needed reports whether the present voters with admitted directories are too few to elect a leader.
func (r *Roll) Needed() bool {
	return slices.ContainsFunc(r.Rules, func(rule quorum.Rule) bool { return !rule.Quorum(r.votes) })
}

func (r *Roll) votes(id messages.ServerID) bool {
	c, present := r.Present[id]
	return present && (c == nil || StandingOf(c, r.Roster) == Voting)
}

// Obstacle returns why a roll call must not admit the directories although every voter is present, or "" if it may.
func (r *Roll) Obstacle() string {
	if lost := r.LostQuorum(); lost != nil {
		return fmt.Sprintf("the data that %s had is missing, and that is a majority, so the remaining data may lack acknowledged writes",
			Servers(lost))
	}
	// Once a voter is known to have moved, a voter whose address is a wildcard may have moved or stayed.
	mayHaveStayed := func(id messages.ServerID) bool { return !r.moved(id) }
	partlyMoved := slices.ContainsFunc(r.Voters(), r.moved) && slices.ContainsFunc(r.Voters(), mayHaveStayed)
	if left := r.quorumOf(r.leftBehind); left != nil && partlyMoved {
		return fmt.Sprintf("%s have both new addresses and new data directories, and that is a majority, so their predecessors may still be "+
			"serving at the former addresses", Servers(left))
	}
	return ""
}

// LostQuorum returns the voters that have lost data if they may have had the only copies of an acknowledged write, and otherwise nil.
// Every voter must be present.
func (r *Roll) LostQuorum() []messages.ServerID {
	if r.complete() {
		return nil
	}
	return r.quorumOf(r.lost)
}

// quorumOf returns the voters that have a property if they are a quorum by any rule, and otherwise nil.
func (r *Roll) quorumOf(has func(messages.ServerID) bool) []messages.ServerID {
	if !slices.ContainsFunc(r.Rules, func(rule quorum.Rule) bool { return rule.Quorum(has) }) {
		return nil
	}
	return slices.DeleteFunc(r.Voters(), func(id messages.ServerID) bool { return !has(id) })
}

// lost reports whether a voter may have acknowledged transactions and now has none of the ensemble's data in their place.
func (r *Roll) lost(id messages.ServerID) bool {
	if c := r.Present[id]; c != nil && !r.Roster.Confirmed { // every copy of the roster is lost
		return slices.Contains(r.Incomplete, id) || !c.Member
	}
	if e, _ := Entry(r.Roster, id); e.Directory == 0 {
		return false
	}
	return slices.Contains(r.Incomplete, id) || !r.votes(id) && !HasHistory(r.Present[id], r.Roster)
}

// complete reports whether a present server has every committed transaction, because its last membership had no quorum without it. Such
// a server presents its admitted directory as trusted.
func (r *Roll) complete() bool {
	return slices.ContainsFunc(r.Voters(), func(id messages.ServerID) bool {
		c := r.Present[id]
		return c != nil && c.Admitted && c.Trusted && !slices.Contains(r.Incomplete, id)
	})
}

// leftBehind reports whether a voter's admitted directory may still be in use, because it is not present and is not known to compete for
// the voter's address.
func (r *Roll) leftBehind(id messages.ServerID) bool {
	e, _ := Entry(r.Roster, id)
	elsewhere := func(other messages.ServerID) bool {
		c := r.Present[other]
		recorded, _ := Entry(r.Roster, other)
		return c != nil && c.Directory == e.Directory && recorded.Directory != e.Directory
	}
	return e.Directory != 0 && !r.votes(id) && !r.stayed(id) && !slices.ContainsFunc(r.Voters(), elsewhere) && !r.complete()
}

// stayed reports whether a voter is at the address at which the roster has recorded it.
func (r *Roll) stayed(id messages.ServerID) bool {
	was, is := r.addresses(id)
	return was != "" && was == is
}

// moved reports whether a voter is known to be at another address than the roster has recorded.
func (r *Roll) moved(id messages.ServerID) bool {
	was, is := r.addresses(id)
	return was != "" && is != "" && was != is
}

// addresses returns a voter's address in the roster and in the membership. A wildcard, which a configuration may have in the server's own
// line, is returned as "".
func (r *Roll) addresses(id messages.ServerID) (was, is string) {
	known := func(address string) string {
		if strings.HasPrefix(address, "0.0.0.0:") || strings.HasPrefix(address, "[::]:") {
			return ""
		}
		return address
	}
	if m, _ := r.Members.Member(id); len(m.Addresses) > 0 {
		is = known(m.Addresses[0].String())
	}
	e, _ := Entry(r.Roster, id)
	return known(e.Address), is
}

// HasHistory reports whether a directory holds a complete copy of the ensemble's history up to some point: it has been synchronized with
// an established leader, or it is or was copied from a directory in the roster. An empty or restored directory does not, and neither does
// one whose first synchronization was interrupted.
func HasHistory(c *messages.Credentials, r messages.Roster) bool {
	return c.Member || c.Admitted || slices.ContainsFunc(r.Entries, func(e messages.RosterEntry) bool { return e.Directory == c.Directory })
}

// Servers names servers for a message, for example "servers 2 and 3".
func Servers(ids []messages.ServerID) string {
	var names []string
	for _, id := range ids {
		names = append(names, strconv.Itoa(int(id)))
	}
	if last := len(names) - 1; last > 0 {
		return "servers " + strings.Join(names[:last], ", ") + " and " + names[last]
	}
	return "server " + strings.Join(names, "")
}
