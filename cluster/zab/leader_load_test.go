package zab

import (
	"maps"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// load reads: load ms=N [slow-link=(ID:PERCENT,…)] [slow-disk=(ID:PERCENT,…)]. The leader proposes a transaction every 100 ms, which its
// own log and all learners acknowledge. A slow link or disk achieves only the given share of that rate, so its queue grows. Only messages
// outside the broadcast are printed, with their time.
func (r *leaderScene) load(s *step) {
	links, disks := scanRates(s, "slow-link"), scanRates(s, "slow-disk")
	var sent []position
	for step, ms := int64(1), s.number("ms", 0); step*100 <= ms; step++ {
		z := r.nextZxid()
		if r.l.transfer.to == 0 {
			r.l.Propose(proposals(z.Epoch(), int(z.Counter()), int(z.Counter())), r.now)
		}
		sent = append(sent, position{proposed: r.l.proposed, beat: r.l.syncs.beat})
		reached := func(rates map[messages.ServerID]int64, id messages.ServerID) int64 {
			if percent, slow := rates[id]; slow {
				return (step - 1) * percent / 100
			}
			return step - 1
		}
		for _, id := range append(slices.Sorted(maps.Keys(r.l.learners)), r.l.self) {
			r.l.Pong(&messages.Pong{Server: id, Beat: sent[reached(links, id)].beat}, r.now)
			r.l.Ack(&messages.Ack{Server: id, Zxid: sent[min(reached(links, id), reached(disks, id))].proposed}, r.now)
		}
		r.tick(100)
		events := slices.DeleteFunc(r.l.Flush(), func(m LeaderSend) bool {
			switch m.Msg.(type) {
			case *messages.Ping, *messages.Propose, *messages.Commit, *messages.Committed, *messages.Inform:
				return true
			}
			return false
		})
		if len(events) > 0 {
			s.printf("after %d ms:", step*100)
			printSends(s, events)
		}
		if r.l.ended || r.l.transfer.to != 0 {
			return
		}
	}
}

func scanRates(s *step, key string) map[messages.ServerID]int64 {
	rates := map[messages.ServerID]int64{}
	for _, text := range s.list(key) {
		id, percent, _ := strings.Cut(text, ":")
		rates[messages.ServerID(s.parseNumber(id))] = s.parseNumber(percent)
	}
	return rates
}
