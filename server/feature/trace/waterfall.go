package trace

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// The kinds of actors at the ends of a link, and the name of the way between them.
const (
	leaderActor  = "leader"
	handlerActor = "learnerhandler"
	learnerActor = "learner"
	linkActor    = "link"
	network      = "network"
)

// byMember has the steps of one request, each list in the times of its member's clock.
type byMember map[messages.ServerID][]step

// hop is a message between the leader and a learner. Each time is that of its own member.
type hop struct {
	message           string
	sentUs, arrivedUs int64
}

// waterfall puts the steps of a request on one time axis, which starts when its member read the request.
//
// A round trip between the leader and a learner, minus the time that the other side has measured for itself, is the time on the network.
// As in NTP, half of it is assumed for each direction, which aligns the two members whatever their clocks show.
func waterfall(origin messages.ServerID, k key, steps byMember) (rows []Step) {
	ids := slices.Sorted(maps.Keys(steps))
	leader := leaderOf(steps, ids, origin)
	offsets := map[messages.ServerID]int64{leader: 0} // from a member's clock to the leader's
	for _, id := range ids {
		if id != leader {
			rows = append(rows, align(leader, id, steps, offsets)...)
		}
	}
	zero := k.ReceivedUs + offsets[origin]
	if _, aligned := offsets[origin]; !aligned { // the leader's steps are missing, or those of the way to it
		rows, offsets, zero = nil, map[messages.ServerID]int64{origin: 0}, k.ReceivedUs
	}
	for _, id := range ids {
		offset, aligned := offsets[id]
		for _, s := range steps[id] {
			if aligned {
				rows = append(rows, Step{
					Member: id, Actor: s.Actor, Peer: s.Peer, Message: s.Message, StartUs: s.BeganUs + offset, WorkUs: s.EndedUs - s.BeganUs,
				})
			}
		}
	}
	for i := range rows {
		rows[i].StartUs = max(rows[i].StartUs-zero, 0)
	}
	if len(rows) > 1 { // a direct read has only the connection's first step
		rows = append(rows, Step{Member: origin, Actor: "connection", Message: "Output", StartUs: k.RepliedUs - k.ReceivedUs})
	}
	slices.SortStableFunc(rows, func(a, b Step) int { return cmp.Compare(a.StartUs, b.StartUs) })
	addWaits(rows, origin)
	for i := range rows {
		rows[i].Actor = displayName(rows[i].Actor)
	}
	return rows
}

// leaderOf returns the member that has led while it had the request. After a failover, that can be several.
func leaderOf(steps byMember, ids []messages.ServerID, origin messages.ServerID) messages.ServerID {
	leader, most := origin, 0
	for _, id := range ids {
		n := 0
		for _, s := range steps[id] {
			if s.Actor == leaderActor || s.Actor == handlerActor {
				n++
			}
		}
		if n > most {
			leader, most = id, n
		}
	}
	return leader
}

// align sets a learner's offset if it has exchanged a message with the leader. It returns the steps on the network, in the leader's
// times, if messages went both ways.
func align(leader, id messages.ServerID, steps byMember, offsets map[messages.ServerID]int64) (rows []Step) {
	up := hops(steps[id], steps[leader], func(sent, got step) bool {
		return got.Actor == handlerActor && got.Peer == id && sent.Actor == linkActor && sent.Message == got.Message
	})
	down := hops(steps[leader], steps[id], func(sent, got step) bool {
		switch {
		case !fromLeader(got.Actor, got.Message):
			return false
		case got.Message == "Propose": // the handler passes on frames that the leader has encoded for all learners
			return sent.Actor == leaderActor && sent.Message == "Proposals"
		case got.Message == "Inform":
			return sent.Actor == stage.NameCommit && sent.Message == "Committed"
		}
		return sent.Actor == handlerActor && sent.Peer == id && sent.Message == got.Message
	})
	switch {
	case len(down) == 0 && len(up) == 0:
		return nil
	case len(down) == 0:
		offsets[id] = quickest(up)
		return nil
	case len(up) == 0:
		offsets[id] = -quickest(down)
		return nil
	}
	offset := (quickest(up) - quickest(down)) / 2
	offsets[id] = offset
	add := func(from, to messages.ServerID, message string, sentUs, arrivedUs int64) {
		took := max(arrivedUs-sentUs, 0)
		rows = append(rows, Step{Member: to, Actor: network, Peer: from, Message: message, StartUs: arrivedUs - took, WorkUs: took})
	}
	for _, h := range up {
		add(id, leader, h.message, h.sentUs+offset, h.arrivedUs)
	}
	for _, h := range down {
		add(leader, id, h.message, h.sentUs, h.arrivedUs+offset)
	}
	return rows
}

// fromLeader reports whether a step receives a message from the leader. With followerCommit, the learner also gets its own log's Ack.
func fromLeader(actor, message string) bool { return actor == learnerActor && message != "Ack" }

// hops pairs the receiver's steps with the sender's steps that fit, from the last to the first. After a failover, the earlier ones involve
// another leader. A sync or a rejection may be answered twice.
func hops(sender, receiver []step, fits func(sent, got step) bool) (list []hop) {
	paired := make([]bool, len(sender))
	for _, got := range slices.Backward(receiver) {
		for i, sent := range slices.Backward(sender) {
			if !paired[i] && fits(sent, got) {
				paired[i] = true
				list = append(list, hop{got.Message, sent.EndedUs, got.BeganUs})
				break
			}
		}
	}
	return list
}

// quickest returns the shortest time of the hops, plus the unknown offset between the clocks.
func quickest(list []hop) int64 {
	least := int64(math.MaxInt64)
	for _, h := range list {
		least = min(least, h.arrivedUs-h.sentUs)
	}
	return least
}

// addWaits sets the time since the previous step on the same member has ended. A step that receives from the network has no such time.
func addWaits(rows []Step, origin messages.ServerID) {
	for i := range rows {
		s := &rows[i]
		if s.Actor == network || fromLeader(s.Actor, s.Message) || (s.Actor == handlerActor && (s.Message == "Requests" || s.Message == "Ack")) {
			continue
		}
		previous := int64(-1)
		if s.Member == origin {
			previous = 0
		}
		for _, before := range rows[:i] {
			// The log works concurrently with the other stages, so only the message that it has received is its previous step.
			feeds := s.Actor != stage.NameSync || before.Message == "Proposals" || before.Message == "Propose" || before.Message == "Inform"
			if end := before.StartUs + before.WorkUs; before.Member == s.Member && feeds {
				if end > s.StartUs { // the step has begun within the other one
					end = before.StartUs
				}
				previous = max(previous, end)
			}
		}
		if previous >= 0 {
			s.WaitUs = s.StartUs - previous
		}
	}
}

func displayName(actor string) string {
	if id, ok := strings.CutPrefix(actor, "stage-"); ok {
		return "stage " + id
	}
	if actor == handlerActor {
		return "learner handler"
	}
	return actor
}
