package sim

import (
	"fmt"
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
	quorumsOverlap = "no two quorums are disjoint"
	editCounts     = "an edit takes effect"
)

// checkQuorums checks the members that the running machines use.
func (q *sequence) checkQuorums() {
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

// elects reports whether a set of servers is a quorum for each of them.
func elects(servers []*server, set uint) bool {
	has := func(id messages.ServerID) bool {
		i := slices.IndexFunc(servers, func(s *server) bool { return s.id == id })
		return i >= 0 && set&(1<<i) != 0
	}
	isQuorum := func(m messages.Membership) bool {
		rule, err := quorum.RuleOf(m)
		return err == nil && rule.Quorum(has)
	}
	return !slices.ContainsFunc(servers, func(s *server) bool {
		kept, _, _ := s.life.store.Membership()
		return has(s.id) && (!isQuorum(s.life.board.Status().Members) || (kept.Proposed.Version != 0 && !isQuorum(kept.Proposed)))
	})
}

var advisedChange = regexp.MustCompile(`(troupe leave |reconfig -add ')(\d+)`)

// followAllAdvice corrects the lists, and takes the steps that the status prints, as far as they lead to the intended voters.
func (q *sequence) followAllAdvice() {
	const limit = 8 // more steps mean that the advice leads in a circle
	advice := ""
	for range limit {
		if q.failed() || q.asIntended() {
			break
		}
		list := q.list(q.intended)
		wrong := slices.DeleteFunc(slices.Clone(q.servers), func(s *server) bool { return s.configured.Lines() == list.Lines() })
		if len(wrong) > 0 {
			q.rewrite(wrong, true, func(*server) messages.Membership { return list })
		}
		if q.failed() || q.asIntended() {
			break
		}
		advice = statusText(q.machines[0])
		if strings.Contains(advice, "request the status from server") {
			advice = statusText(q.leader())
		}
		if !q.follow(advice) {
			break
		}
		q.settleAndWrite()
	}
	if q.asIntended() {
		q.stopRemoved()
	} else {
		q.fail(hasNextStep, "the voters are %q instead of the first %d, %v serve, and the advice is:%s", q.voters(), q.intended,
			q.names((*server).serving), advice)
	}
}

// follow takes one step, and reports whether the advice has named one.
func (q *sequence) follow(advice string) bool {
	command := advisedChange.FindStringSubmatch(advice)
	switch {
	case q.leader() == nil && len(q.stopped) > 0 && strings.Contains(advice, "start them"):
		returning := q.stopped
		q.servers, q.stopped = append(slices.Clone(q.servers), returning...), nil
		for _, s := range returning {
			s.off = false
			q.write(s, q.list(q.intended))
		}
		q.launch(returning)
	case q.leader() == nil && strings.Contains(advice, "troupe recover"):
		q.recoverQuorum()
	case q.leader() == nil, command == nil:
		return false
	case command[1] == "troupe leave ":
		q.request(messages.MembershipChange{Leaving: command[2]})
	default:
		id, _ := strconv.Atoi(command[2])
		q.add(q.machines[id-1])
	}
	return true
}

var versions = regexp.MustCompile(`\b[0-9a-f]{9,16}\b`)

// state describes everything that can influence the effect of a list. Of a version it keeps only the order.
func (q *sequence) state() string {
	var b strings.Builder
	fmt.Fprintln(&b, q.origin.generated, q.intended, q.enabled, len(q.stopped))
	for _, s := range slices.Concat(q.servers, q.stopped) {
		stored, _, _ := strings.Cut(string(s.contents(path.Join(troupeDir, persistence.MembershipFile))), "crc32c=")
		fmt.Fprintln(&b, s.id, s.portOffset, q.original[s], q.written[s], s.configured, stored)
		if s.responds() {
			fmt.Fprintln(&b, s.serving(), s.life.board.Status().Members, len(s.life.store.Identity().Roster.Entries))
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
	return versions.ReplaceAllStringFunc(b.String(), func(text string) string { return fmt.Sprint(slices.Index(order, parse(text))) })
}
