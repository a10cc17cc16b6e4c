package zab

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// term drives the Leader of server 1. The scenarios in testdata/leader are built on it.
type term struct {
	t      testing.TB
	l      *Leader
	now    int64
	held   bool                // an operator's task postpones the transfer to a preferred member
	unable []messages.ServerID // the preferred members that report a fault
}

var testLimits = Limits{Tick: 1000, InitLimit: 10_000, SyncLimit: 5000, EpochWait: 2000, Window: 500, WindowBytes: 1 << 20}

// newTerm starts the first term of an ensemble of three voters.
func newTerm(t testing.TB) *term {
	return newTermOf(t, testLimits, leaderMembers(t, membership(0, 1, 2, 3), messages.Membership{}), 0, 0, 0)
}

func newTermOf(t testing.TB, limits Limits, m LeaderMembers, accepted, current uint32, last messages.Zxid) *term {
	const now = 1_000_000 // far from 0, so that a time that was never set shows as a timeout
	return &term{t: t, now: now, l: NewLeader(1, limits, m, accepted, current, last, now)}
}

func member(id messages.ServerID) messages.Member {
	return messages.Member{ID: id, Addresses: []messages.MemberAddress{{Host: fmt.Sprintf("s%d", id), QuorumPort: 1, ElectionPort: 2}}}
}

func membership(version messages.Zxid, voters ...messages.ServerID) messages.Membership {
	m := messages.Membership{Version: version}
	for _, id := range slices.Sorted(slices.Values(voters)) {
		m.Members = append(m.Members, member(id))
	}
	return m
}

func leaderMembers(t testing.TB, current, proposed messages.Membership) LeaderMembers {
	t.Helper()
	m := LeaderMembers{Current: current, Proposed: proposed}
	for _, members := range []messages.Membership{current, proposed} {
		if len(members.Members) == 0 {
			continue
		}
		rule, err := quorum.RuleOf(members)
		if err != nil {
			t.Fatal(err)
		}
		m.Rules = append(m.Rules, rule)
	}
	return m
}

// testLearner is the information that a learner presents when it connects.
type testLearner struct {
	messages.LearnerInfo
	credentials *messages.Credentials // nil means memberCredentials
	features    messages.Features
}

// memberCredentials returns the credentials of a member that has no roster. The directory of server 2 is 22.
func memberCredentials(id messages.ServerID) *messages.Credentials {
	return &messages.Credentials{Server: id, Directory: 11 * messages.DirectoryID(id), Member: true}
}

// connect makes the calls that leaderActor makes for a new link and its first message.
func (r *term) connect(learners ...testLearner) {
	for _, x := range learners {
		r.l.roster.introduce(x.Server, cmp.Or(x.credentials, memberCredentials(x.Server)))
		r.l.LearnerInfo(&x.LearnerInfo, r.now)
	}
}

// join connects learners with empty histories and replies to the leader's messages until it sends no more. All epochs and rosters are
// stored. The learners acknowledge the leader's history only if complete is true.
func (r *term) join(complete bool, learners ...testLearner) {
	r.connect(learners...)
	if e := r.l.establishing; e != nil && e.step == savingAcceptedEpoch { // the request may have been flushed already
		r.l.EpochSaved(&EpochSaved{File: persistence.AcceptedEpochFile, Epoch: r.l.Epoch()}, r.now)
	}
	for round, sends := 0, r.l.Flush(); len(sends) > 0; round, sends = round+1, r.l.Flush() {
		if round == 20 {
			r.t.Fatalf("the leader does not stop sending; the latest message is %s", describe(sends[0].Msg))
		}
		for _, s := range sends {
			i := slices.IndexFunc(learners, func(x testLearner) bool { return x.Server == s.Server })
			switch m := s.Msg.(type) {
			case *SaveEpoch:
				r.l.EpochSaved(&EpochSaved{File: m.File, Epoch: m.Epoch}, r.now)
			case *SaveRoster:
				r.l.roster.stored(r.l.self, &messages.RosterAck{Serial: m.Update.Serial}, r.now)
			case *messages.RosterUpdate:
				r.l.roster.stored(s.Server, &messages.RosterAck{Serial: m.Serial}, r.now)
			case *messages.LeaderInfo:
				if i >= 0 {
					r.l.features.reported(s.Server, &messages.MemberFeatures{Own: learners[i].features})
					r.l.EpochAck(s.Server, &messages.EpochAck{Fresh: true}, r.now)
				}
			case *BeginSync:
				if i >= 0 && complete {
					r.l.NewLeaderAck(s.Server, &messages.NewLeaderAck{Epoch: m.Epoch}, r.now)
				}
			}
		}
	}
}

// establish brings the leader to the broadcast phase with the given followers.
func (r *term) establish(followers ...messages.ServerID) {
	r.t.Helper()
	var learners []testLearner
	for _, id := range followers {
		learners = append(learners, testLearner{LearnerInfo: messages.LearnerInfo{Server: id}})
	}
	if r.join(true, learners...); !r.l.Active() {
		r.t.Fatalf("the leader is not established with the followers %v", followers)
	}
}

// tick advances the time and makes the calls that leaderActor makes for its timer.
func (r *term) tick(ms int64) {
	r.now += ms
	r.l.Tick(r.now)
	r.l.preference.check(r.now, &PreferenceChecks{
		KeepsLeadership: func() bool { return r.held },
		CanLead:         func(id messages.ServerID) bool { return !slices.Contains(r.unable, id) },
	})
	r.l.digests.compare(r.now)
	r.l.features.maintain()
}

func (r *term) nextZxid() messages.Zxid {
	return max(r.l.proposed, messages.MakeZxid(r.l.Epoch(), 0)) + 1
}

func (r *term) propose(from, to int) { r.l.Propose(proposals(r.l.Epoch(), from, to), r.now) }

// reconfigure proposes a membership as the next transaction.
func (r *term) reconfigure(m messages.Membership) {
	header := messages.TxnHeader{Zxid: r.nextZxid(), Op: messages.OpReconfig}
	r.l.Propose([]messages.Proposal{{Header: header, Encoded: []byte{1}, Body: messages.ReconfigTxn(m)}}, r.now)
}

func proposals(epoch uint32, from, to int) (items []messages.Proposal) {
	for i := from; i <= to; i++ {
		items = append(items, messages.Proposal{Header: messages.TxnHeader{Zxid: messages.MakeZxid(epoch, uint32(i))}, Encoded: []byte{1}})
	}
	return items
}

// The counter never overflows into the epoch (ZOOKEEPER-1277). The scenario epoch_exhaustion lowers the limit; this test uses the real one.
func TestEpochEndsBeforeTheCounterOverflows(t *testing.T) {
	for _, c := range []struct {
		counter         uint32
		transfers, ends bool
	}{
		{lastCounter - 1, false, false},
		{lastCounter, true, false},
		{lastCounter + counterMargin - 1, true, false},
		{lastCounter + counterMargin, false, true},
	} {
		r := newTerm(t)
		r.establish(2, 3)
		r.l.proposed = messages.MakeZxid(1, c.counter-1)
		r.l.Propose([]messages.Proposal{{Header: messages.TxnHeader{Zxid: r.nextZxid()}}}, r.now)
		if _, ended := r.l.Ended(); ended != c.ends || (r.l.transfer.to == 1) != c.transfers {
			t.Errorf("at counter %#x: ended is %v, and the successor is %d", c.counter, ended, r.l.transfer.to)
		}
	}
}

func TestWindowKeepsOnlyTheEncodingOfRecentTransactions(t *testing.T) {
	var h history
	for z := range messages.Zxid(100) {
		h.add([]messages.Proposal{{Header: messages.TxnHeader{Zxid: z + 1}, Encoded: make([]byte, 10), Body: &messages.DeleteTxn{}}})
		h.trim(500, 200, z+1)
		if h.dropped > 200/8 || h.items[len(h.items)-1].Body != nil {
			t.Fatalf("after %v, %d dropped bytes and the body %v are still referenced", z+1, h.dropped, h.items[len(h.items)-1].Body)
		}
	}
	if h.base != 80 || len(h.items) != 20 || h.items[0].Header.Zxid != 81 {
		t.Errorf("%d transactions after %v, want 20 after 0x50", len(h.items), h.base)
	}
}

// Trimmed transactions stay reachable through the window's array, so the rest is copied once they exceed an eighth of the size limit.
func TestWindowReleasesTrimmedTransactions(t *testing.T) {
	var h history
	h.add(proposals(1, 1, 10))
	for i, copies := range []bool{false, false, true, false} {
		next := &h.items[1]
		h.trim(len(h.items)-1, 16, messages.MakeZxid(1, 10))
		if copied := &h.items[0] != next; copied != copies {
			t.Errorf("after %d trimmed bytes: copied is %v, want %v", i+1, copied, copies)
		}
	}
}
