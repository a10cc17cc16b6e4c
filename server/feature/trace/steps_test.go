package trace

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

func TestStepsAreFoundByXidTicketAndZxid(t *testing.T) {
	clock := actortest.NewClock()
	log := newStepLog(clock, 64)
	handle := func(actor string, message any) {
		clock.Advance(time.Millisecond, func() {})
		log.observe(engine.Step{Actor: actor}, message)()
	}
	requests := func(xid int32, tickets ...messages.RequestID) *messages.Requests {
		m := &messages.Requests{}
		for i, ticket := range tickets {
			m.Items = append(m.Items, messages.Request{Session: 0xab, Xid: xid + int32(i), Ticket: ticket})
		}
		return m
	}
	proposals := func(from, to messages.Zxid) *messages.Proposals {
		return &messages.Proposals{Items: []messages.Proposal{{Header: messages.TxnHeader{Zxid: from}}, {Header: messages.TxnHeader{Zxid: to}}}}
	}
	handle("same xid, earlier", requests(3, 70))
	clock.Advance(time.Millisecond, func() {})
	records := []record{{Key: key{Session: 0xab, Xid: 3, Zxid: 21, ReceivedUs: clock.MonoUs()}}}
	handle("request", requests(1, 0, 0, 0))
	handle("commit", requests(1, 0, 80, 81, 82))
	handle("others", requests(4, 82, 83))
	handle("others", proposals(19, 20))
	handle("sync", proposals(20, 22))
	for _, zxid := range []messages.Zxid{20, 22, 23} {
		handle("leader", &messages.Ack{Zxid: zxid})
	}
	records[0].Key.RepliedUs = clock.MonoUs()
	handle("same xid, later", requests(3, 90))
	log.addTickets(records)
	own := records[0].Key
	steps, kept := log.find([]key{own, {Ticket: own.Ticket}}, 0, clock.MonoUs())
	for i, want := range []string{"request Requests, commit Requests, sync Proposals, leader Ack", "commit Requests"} {
		var got []string
		for _, s := range steps[i] {
			got = append(got, s.Actor+" "+s.Message)
		}
		if strings.Join(got, ", ") != want || own.Ticket != 81 || kept != 0 {
			t.Errorf("key %d: got %q with ticket %d, kept %d; want %q", i, got, own.Ticket, kept, want)
		}
	}
	for range 64 {
		handle("others", proposals(30, 31))
	}
	if steps, kept := log.find([]key{own}, 0, clock.MonoUs()); len(steps[0]) > 0 || kept != 63_000 {
		t.Errorf("after the ring has wrapped, got %v, kept %d", steps, kept)
	}
}

// The link between the members takes 50 in each direction, a stage 300, and the follower's fsync 1000.
func TestWaterfallDoesNotDependOnClocks(t *testing.T) {
	const want = "2 connection 7+0, 2 link 3+0, 1 network 0+50, 1 learner handler 0+0, 1 stage slow 0+300, 1 leader 0+0, 2 network 0+50, " +
		"2 learner 0+0, 2 sync 10+1000, 2 link 0+0, 1 network 0+50, 1 learner handler 0+0, 2 connection 100+0"
	for _, skew := range []int64{0, -5_000_000, 123_456} {
		at := func(base int64, actor, message string, peer messages.ServerID, began, ended int64) step {
			return step{Actor: actor, Message: message, Peer: peer, BeganUs: base + began, EndedUs: base + ended}
		}
		const follower = 9_000_000
		leader := follower + skew
		rows := waterfall(2, key{ReceivedUs: follower, RepliedUs: follower + 1520}, byMember{
			1: {
				at(leader, handlerActor, "Requests", 2, 60, 60), at(leader, "stage-slow", "Item", 0, 60, 360),
				at(leader, leaderActor, "Proposals", 0, 360, 360), at(leader, handlerActor, "Ack", 2, 1470, 1470),
			},
			2: {
				at(follower, "connection", "Requests", 0, 7, 7), at(follower, linkActor, "Requests", 0, 10, 10),
				at(follower, learnerActor, "Propose", 0, 410, 410), at(follower, "sync", "fsync", 0, 420, 1420),
				at(follower, linkActor, "Ack", 0, 1420, 1420),
			},
		})
		var got []string
		for _, s := range rows {
			got = append(got, fmt.Sprintf("%d %s %d+%d", s.Member, s.Actor, s.WaitUs, s.WorkUs))
		}
		if expected := strings.Split(want, ", "); !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(expected))) {
			t.Errorf("skew %d:\n got %s\nwant %s", skew, strings.Join(got, ", "), want)
		}
	}
}

// An offer belongs to the transactions that are not committed yet.
func TestOffersAreFound(t *testing.T) {
	clock := actortest.NewClock()
	log := newStepLog(clock, 64)
	for _, message := range []any{&messages.Commit{Zxid: 20}, &messages.Offer{Zxid: 21}, &messages.Commit{Zxid: 21}} {
		clock.Advance(time.Millisecond, func() {})
		log.observe(engine.Step{Actor: linkActor}, message)()
		log.observe(engine.Step{Actor: learnerActor}, message)()
	}
	steps, _ := log.find([]key{{Zxid: 20}, {Zxid: 21}}, 0, clock.MonoUs())
	for i, want := range [][]string{{"Commit"}, {"Offer", "Commit"}} {
		var got []string
		for _, s := range steps[i] {
			got = append(got, s.Message)
		}
		if !slices.Equal(got, want) {
			t.Errorf("key %d: got %q, want %q", i, got, want)
		}
	}
}

// The link takes 1000 in each direction, and the leader's clock is ahead by skew.
func TestWaterfallWithFollowerCommit(t *testing.T) {
	const skew = 70_000
	onLeader := func(actor, message string, us int64) step {
		return step{Actor: actor, Message: message, Peer: 2, BeganUs: skew + us, EndedUs: skew + us}
	}
	onFollower := func(actor, message string, us int64) step {
		return step{Actor: actor, Message: message, BeganUs: us, EndedUs: us}
	}
	for name, c := range map[string]struct {
		steps byMember
		want  []string
	}{
		"a write": {
			byMember{
				1: {
					onLeader(handlerActor, "Requests", 1000), onLeader(leaderActor, "Proposals", 1000), onLeader(handlerActor, "Offer", 1100),
					onLeader(handlerActor, "Ack", 3200), onLeader(handlerActor, "Commit", 3200),
				},
				2: {
					onFollower(linkActor, "Requests", 0), onFollower(learnerActor, "Propose", 2000), onFollower(learnerActor, "Offer", 2100),
					onFollower(linkActor, "Ack", 2200), onFollower(learnerActor, "Ack", 2230), onFollower(learnerActor, "Commit", 4200),
				},
			},
			[]string{"Requests 0+1000", "Propose 1000+1000", "Offer 1100+1000", "Ack 2200+1000", "Ack waits 30", "Commit 3200+1000"},
		},
		"a sync with two answers": {
			byMember{
				1: {
					onLeader(handlerActor, "Requests", 1000), onLeader(handlerActor, "RemoteCompletions", 1000),
					onLeader(handlerActor, "RemoteCompletions", 3000),
				},
				2: {
					onFollower(linkActor, "Requests", 0), onFollower(learnerActor, "RemoteCompletions", 2000),
					onFollower(learnerActor, "RemoteCompletions", 4000),
				},
			},
			[]string{"Requests 0+1000", "RemoteCompletions 1000+1000", "RemoteCompletions 3000+1000"},
		},
	} {
		var got []string
		for _, s := range waterfall(2, key{RepliedUs: 2300}, c.steps) {
			if s.Actor == network {
				got = append(got, fmt.Sprintf("%s %d+%d", s.Message, s.StartUs, s.WorkUs))
			} else if s.Actor == learnerActor && s.WaitUs != 0 {
				got = append(got, fmt.Sprintf("%s waits %d", s.Message, s.WaitUs))
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s:\n got %q\nwant %q", name, got, c.want)
		}
	}
}
