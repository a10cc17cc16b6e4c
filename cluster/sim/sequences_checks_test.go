package sim

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

const (
	quorumsOverlap  = "no two quorums are disjoint"
	oldFileIgnored  = "an old file does not undo a change"
	staticEditCount = "a static edit counts"
)

// These rules name the outcomes that no design can avoid. The manual states them.
const (
	ruleOldList = "an old list that only edits have replaced looks like a new edit"
	ruleMoved   = "an old list whose addresses have all been replaced by an edit looks like a move"
	ruleOwnList = "without reconfigEnabled, a member keeps its list although the others have another one"
	ruleStatic  = "a member that has run on its list alone, without reconfigEnabled, takes any other list for an edit"
)

// checkQuorums checks the members that the machines use, after some of them have just started.
func (q *sequence) checkQuorums(started []*server) {
	for _, s := range started {
		q.checkOldFile(s)
	}
	keepsOldList := func(s *server) bool { return s.withoutReconfig && q.usesList(s) && q.restored[s] && q.differs(s) }
	if !q.failed() && !q.changed && slices.ContainsFunc(q.servers, keepsOldList) {
		q.accepted = ruleOwnList
		q.fail(oldFileIgnored, "the members use different lists")
	}
	// A machine that has never served holds no vote yet.
	members := slices.DeleteFunc(slices.Clone(q.servers), func(s *server) bool { return !s.responds() || q.counted[s.id] != s.volume })
	var quorums []uint
	for set := uint(1); set < 1<<len(members); set++ {
		if elects(members, set) {
			quorums = append(quorums, set)
		}
	}
	for _, a := range quorums {
		if i := slices.IndexFunc(quorums, func(b uint) bool { return a&b == 0 }); i >= 0 {
			q.fail(quorumsOverlap, "the sets %b and %b of %v can each elect a leader", a, quorums[i], q.names((*server).up))
		}
	}
}

func (q *sequence) differs(s *server) bool {
	return quorum.Describe(s.configured) != quorum.Describe(q.list(q.intended))
}

func (q *sequence) usesList(s *server) bool {
	return s.responds() && quorum.Describe(s.life.board.Status().Members) == quorum.Describe(s.configured)
}

// checkOldFile checks that a machine that has just started does not use the voters or the addresses of an old file.
func (q *sequence) checkOldFile(s *server) {
	status := s.life.board.Status()
	if q.failed() || !q.usesList(s) || status.Excluded != nil {
		return
	}
	uses := quorum.Describe(status.Members)
	own, isMember := status.Members.Member(s.id)
	listed, _ := s.configured.Member(s.id)
	switch {
	case isMember && slices.Equal(own.Addresses, listed.Addresses) && !slices.Equal(own.Addresses, s.ownLine().Addresses):
		q.accepted = ruleMoved
	case uses == quorum.Describe(q.list(q.intended)), uses == q.before[s]:
		return
	case q.byEdit[uses]:
		q.accepted = ruleOldList
	case q.ranStatic[s]:
		q.accepted = ruleStatic
	}
	q.fail(oldFileIgnored, "%s uses the voters %s from an old file", s.name, uses)
}

// elects reports whether a set of servers is a quorum for each of them.
func elects(servers []*server, set uint) bool {
	has := func(id messages.ServerID) bool {
		i := slices.IndexFunc(servers, func(s *server) bool { return s.id == id })
		return i >= 0 && set&(1<<i) != 0
	}
	return !slices.ContainsFunc(servers, func(s *server) bool {
		rule, err := quorum.RuleOf(s.life.board.Status().Members)
		return has(s.id) && (err != nil || !rule.Quorum(has))
	})
}

var (
	advisesLeave = regexp.MustCompile(`troupe leave (\d+)`)
	advisesAdd   = regexp.MustCompile(`reconfig -add '?(\d+)=`)
)

// followAllAdvice takes the steps that the members print, as far as they lead to the intended voters.
func (q *sequence) followAllAdvice() {
	const limit = 8 // more steps mean that the advice leads in a circle
	advice := ""
	for range limit {
		if q.failed() || q.asIntended() {
			break
		}
		advice = strings.Join(q.advice, "\n")
		for _, s := range q.servers {
			advice += fmt.Sprintf("\n%s: %s", s.name, s.complaint())
		}
		if !q.follow(advice) {
			break
		}
		q.settleAndWrite()
	}
	if q.asIntended() {
		q.switchOffFrom(q.intended)
	} else {
		q.fail(hasNextStep, "the voters are %q instead of the first %d, %v serve, and the advice is:%s", q.voters(), q.intended,
			q.names((*server).serving), advice)
	}
}

// follow takes one step, and reports whether the advice has named one.
func (q *sequence) follow(advice string) bool {
	voters := strings.Fields(q.voters())
	// A command is still needed if any serving machine lacks its result, because an edit can leave machines with different voters.
	needed := func(id messages.ServerID, isVoter bool) bool {
		return slices.ContainsFunc(q.servers, func(s *server) bool {
			return s.serving() && slices.Contains(s.life.board.Status().Members.Voters(), id) == isVoter
		})
	}
	named := func(command *regexp.Regexp, isVoter bool) *server {
		for _, match := range command.FindAllStringSubmatch(advice, -1) {
			if id, _ := strconv.Atoi(match[1]); needed(messages.ServerID(id), isVoter) && (id > q.intended) == isVoter {
				return q.machines[id-1]
			}
		}
		return nil
	}
	leaving, joining := named(advisesLeave, true), named(advisesAdd, false)
	switch {
	case q.leader() == nil && len(q.stopped) > 0 && strings.Contains(advice, "start a majority"):
		for _, s := range q.stopped {
			s.off = false
		}
		returning := q.stopped
		q.servers, q.stopped = append(slices.Clone(q.servers), returning...), nil
		q.launch(returning)
	case q.leader() == nil && strings.Contains(advice, "troupe recover"):
		q.recoverQuorum()
	case q.leader() == nil:
		return false
	case (leaving != nil || joining != nil) && !q.enabled:
		if !strings.Contains(advice, "reconfigEnabled=true") {
			return false
		}
		q.toggle(false)
	case joining != nil:
		q.add(joining)
	case leaving != nil:
		q.request(messages.MembershipChange{Leaving: fmt.Sprint(leaving.id)})
	case len(q.servers) > q.intended && len(voters) == q.intended:
		q.switchOffFrom(q.intended)
	default:
		return false
	}
	return true
}

var versions = regexp.MustCompile(`\b[0-9a-f]{9,16}\b`)

// state describes everything that can influence the choice between a list and the stored membership. Of a version it keeps the order, and
// whether it belongs to the first transaction of an epoch or to a recovery.
func (q *sequence) state() string {
	var b strings.Builder
	fmt.Fprintln(&b, q.origin.generated, q.intended, q.enabled, q.changed, slices.Sorted(maps.Keys(q.byEdit)), len(q.stopped),
		len(q.advice) > 0)
	for _, s := range slices.Concat(q.servers, q.stopped) {
		stored, _, _ := strings.Cut(string(s.contents(path.Join(troupeDir, persistence.MembershipFile))), "crc32c=")
		fmt.Fprintln(&b, s.id, s.portOffset, q.ranStatic[s], q.restored[s], quorum.Describe(q.original[s]), q.written[s], s.configured, stored)
		if s.responds() {
			fmt.Fprintln(&b, s.serving(), s.life.board.Status().Members, listAdvice(s) != "", len(s.life.store.Identity().Roster.Entries))
		}
	}
	fmt.Fprintln(&b, q.history.at(messages.ConfigPath, q.history.last()).data)
	parse := func(text string) messages.Zxid {
		n, _ := strconv.ParseUint(text, 16, 64)
		return messages.Zxid(n)
	}
	var order []messages.Zxid
	for _, text := range versions.FindAllString(b.String(), -1) {
		order = append(order, parse(text))
	}
	slices.Sort(order)
	order = slices.Compact(order)
	return versions.ReplaceAllStringFunc(b.String(), func(text string) string {
		v := parse(text)
		return fmt.Sprint(slices.Index(order, v), v == messages.MakeZxid(1, 1), v.Counter() == 1, v.Epoch() >= messages.RecoveryGap)
	})
}

func listAdvice(s *server) string {
	if !s.responds() {
		return ""
	}
	return s.life.board.Status().ListAdvice
}

// readAdvice adds the members' advice to that which the operator has read since the intended voters last changed.
func (q *sequence) readAdvice() {
	for _, s := range q.servers {
		if text := listAdvice(s); text != "" && !slices.Contains(q.advice, text) {
			q.advice = append(q.advice, text)
		}
	}
	if q.asIntended() {
		q.advice = nil
	}
}
