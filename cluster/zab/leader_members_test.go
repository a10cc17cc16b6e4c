package zab

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// For any order of acknowledgments around a reconfiguration, a transaction is committed exactly when the quorums that it needs have it.
func TestCommitsByBothQuorumsUnderChance(t *testing.T) {
	ids := []messages.ServerID{1, 2, 3, 4, 5, 6}
	rapid.Check(t, func(rt *rapid.T) {
		draw := func(name string) []messages.ServerID {
			return rapid.SliceOfNDistinct(rapid.SampledFrom(ids), 1, 5, rapid.ID).Draw(rt, name)
		}
		old, next := membership(1, draw("old")...), membership(0, draw("next")...)
		r := newTermOf(t, testLimits, leaderMembers(t, old, messages.Membership{}), 0, 0, 0)
		r.establish(ids[1:]...)
		const last = 6
		at := rapid.IntRange(1, last).Draw(rt, "at")
		for c := 1; c <= last; c++ {
			if c == at {
				next.Version = r.nextZxid()
				r.reconfigure(next)
				r.l.MembersSaved(&MembersSaved{Version: next.Version}, r.now)
				continue
			}
			r.propose(c, c)
		}
		acked := map[messages.ServerID]uint32{}
		has := func(c uint32) func(messages.ServerID) bool {
			return func(id messages.ServerID) bool { return acked[id] >= c }
		}
		before, after := quorum.NewMajority(old.Voters()), quorum.NewMajority(next.Voters())
		for range rapid.IntRange(0, 20).Draw(rt, "acks") {
			id := rapid.SampledFrom(ids).Draw(rt, "server")
			acked[id] = min(last, acked[id]+uint32(rapid.IntRange(1, 3).Draw(rt, "more")))
			r.l.Ack(&messages.Ack{Server: id, Zxid: messages.MakeZxid(1, acked[id])}, r.now)
			want := uint32(0)
			for c := uint32(1); c <= last; c++ {
				ok := before.Quorum(has(c))
				if c == uint32(at) {
					ok = ok && after.Quorum(has(c))
				} else if c > uint32(at) {
					ok = after.Quorum(has(c))
				}
				if !ok {
					break
				}
				want = c
			}
			if got := r.l.committed.Counter(); got != want {
				rt.Fatalf("committed %d, want %d: old %v, next %v at %d, acked %v", got, want, old.Voters(), next.Voters(), at, acked)
			}
		}
	})
}
