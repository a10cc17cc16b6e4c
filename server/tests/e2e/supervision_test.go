package e2e_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/servertest"
)

// outcome is what a panic is to cost.
type outcome uint8

const (
	piece     outcome = iota // the actor alone, nobody leaves its role
	aLearner                 // the actor, and the learner that it was for rejoins, possibly in a new epoch
	itself                   // the actor, without which this very learner has to come back
	anew                     // the actor is restarted, nobody leaves its role
	leaves                   // the server leaves its role, all others go on
	newLeader                // the leader leaves, so all look for a new one
)

var outcomeWords = map[outcome]string{
	piece:     "it ended; nobody left a role",
	aLearner:  "it ended; one learner came back",
	itself:    "it ended; this learner came back",
	anew:      "it was restarted; nobody left a role",
	leaves:    "this server left its role, recovered from disk and came back",
	newLeader: "this leader left, recovered from disk and came back; all elected",
}

// sabotage is one panic under load.
type sabotage struct {
	actor, message string
	on             string // leader, follower, observer
	costs          outcome
	by             func(a *arena, victim int) // brings the message about, where load alone doesn't
}

func observerComesBack(a *arena, _ int) { a.newcomer(false) }

func observerComesNew(a *arena, _ int) {
	a.fill()
	a.newcomer(true)
}

// TestPanicsInAnEnsemble makes actors of every kind panic, one after the other, while clients write on all members. Each
// failure costs what its class says and no more: counters tell who has left a role. Everything acknowledged is on every
// member afterwards, and no session has ended.
func TestPanicsInAnEnsemble(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	report := &panicReport{}
	var all sync.WaitGroup // most of the time is waiting, so the ensembles needn't wait for each other
	t.Cleanup(func() {
		if testing.Verbose() {
			fmt.Println(report)
		}
	})
	for name, cases := range map[string][]sabotage{
		"pieces and leaders": {
			{"learnerhandler", "Requests", "leader", aLearner, nil},
			{"learnerhandler", "Ack", "leader", aLearner, nil},
			{"syncsender", "Started", "leader", aLearner, observerComesBack},
			{"electionpeer", "Notification", "leader", piece, observerComesBack},
			{"electionpeer", "Accepted", "follower", piece, observerComesBack},
			{"link", "linkTick", "leader", piece, nil},
			{"link", "linkTick", "follower", piece, nil},
			{"link", "Packed", "leader", aLearner, nil},
			{"link", "Pong", "follower", itself, nil},
			{"link", "Pong", "observer", itself, nil},
			{"connection", "chunkRead", "leader", piece, nil},
			{"connection", "chunkRead", "follower", piece, nil},
			{"connection", "Output", "observer", piece, nil},
			{"request", "Requests", "leader", newLeader, nil},
			{"prep", "Requests", "leader", newLeader, nil},
			{"proposal", "Proposals", "leader", newLeader, nil},
			{"sync", "Drained", "leader", newLeader, nil},
			{"syncsender", "SnapCredit", "leader", aLearner, observerComesNew},
		},
		"rebuildable and leaders": {
			{"election", "Notification", "leader", anew, observerComesBack},
			{"peerlistener@electionlistener", "linkConnected", "follower", anew, observerComesBack},
			{"peerlistener@quorumlistener", "linkGreeted", "leader", anew, observerComesBack},
			{"sessions", "Touch", "leader", anew, nil},
			{"sessions", "wheelTick", "leader", anew, nil},
			{"sessions", "TakeTouches", "follower", anew, nil},
			{"sessions", "Touch", "observer", anew, nil},
			{"bucket", "Started", "leader", anew, nil},
			{"snapshotter", "Applied", "leader", anew, nil},
			{"snapshotter", "nextPortion", "follower", anew, nil},
			{"snapshotter", "snapshotBegun", "observer", anew, nil},
			{"sweeper", "", "leader", anew, nil},
			{"commit", "Committed", "leader", newLeader, nil},
			{"final", "Deliveries", "leader", newLeader, nil},
			{"leader", "Ack", "leader", newLeader, nil},
			{"leader", "leaderLook", "leader", newLeader, nil},
		},
		"learners": {
			{"request", "Requests", "follower", leaves, nil},
			{"sync", "Proposals", "follower", leaves, nil},
			{"commit", "Requests", "follower", leaves, nil},
			{"final", "Drained", "follower", leaves, nil},
			{"commit", "Committed", "observer", leaves, nil},
			{"final", "Deliveries", "observer", leaves, nil},
			{"learner", "Inform", "observer", leaves, nil},
		},
	} {
		all.Go(func() {
			t.Run(name, func(t *testing.T) {
				a := newArena(t, report)
				a.progress("first writes", 5)
				a.nothing()
				for i, c := range cases {
					if *longFlag || i%6 == 0 {
						a.sabotage(c)
					}
				}
				a.verify()
			})
		})
	}
	all.Wait()
}

// nothing measures how long clients wait when all is well.
func (a *arena) nothing() {
	a.t.Helper()
	victim := a.place("leader")
	a.forget()
	a.progress("writes while nothing happens", 10)
	others := time.Duration(0)
	for i := range a.Members {
		if i != victim {
			others = max(others, a.waited(i))
		}
	}
	a.report.add("(nothing)", "leader", "nothing", a.waited(victim), others)
}

// sabotage makes an actor panic once and waits until everything is as before.
func (a *arena) sabotage(c sabotage) {
	a.t.Helper()
	what := fmt.Sprintf("%s on %s", c.actor, c.message)
	victim := a.place(c.on)
	before := a.allCounters()
	a.forget()
	s := a.saboteurs[victim]
	s.arm(c.actor, c.message, 1)
	if c.by != nil {
		c.by(a, victim)
	}
	servertest.Receive(a.t, "the panic of "+what, s.hit)
	servertest.Eventually(a.t, "supervision of "+what, func() bool { return c.dealtWith(a.counters(victim).since(before[victim])) })
	a.progress("writes after the panic of "+what, 5)
	a.AwaitServing()

	var left []string // servers that have left their roles, but for the one that was started anew
	others, wanted := time.Duration(0), false
	for i := range a.Members {
		if c.by != nil && i == arenaObserver { // it was stopped, and has waited for that
			wanted = wanted || c.costs == aLearner
			continue
		}
		if i != victim {
			others = max(others, a.waited(i))
		}
		d := a.counters(i).since(before[i])
		if d.looking > 0 {
			left = append(left, fmt.Sprint(i+1))
			wanted = wanted || i == victim || c.costs == aLearner
		}
		a.judge(c, what, i == victim, d)
		// The leader limits how often it starts a new epoch for a learner, so a learner may lose connections with a write in flight.
		if i != victim && c.costs != aLearner && slices.ContainsFunc(a.writers[i], func(w *writer) bool { return w.losses.Load() > 0 }) {
			a.t.Errorf("%s on the %s: a client of server %d was disconnected", what, c.on, i+1)
		}
	}
	if most, least := c.costs.leaving(len(a.Members)); len(left) > most || !wanted && least > 0 {
		a.t.Errorf("%s on the %s: servers %v have left their roles", what, c.on, left)
	}
	a.report.add(what, c.on, outcomeWords[c.costs], a.waited(victim), others)
}

// leaving is how many servers leave their roles at most, and at least.
func (o outcome) leaving(all int) (most, least int) {
	switch o {
	case itself, leaves:
		return 1, 1
	case aLearner, newLeader:
		return all, 1
	}
	return 0, 0
}

// dealtWith tells by the victim's counters that supervision has done its part.
func (c sabotage) dealtWith(d counters) bool {
	switch c.costs {
	case anew:
		return d.restarts > 0
	case leaves, newLeader:
		return d.rebuilds > 0 && d.looking > 0
	}
	return d.stops > 0
}

// judge compares what a panic has cost a server with what it may cost.
func (a *arena) judge(c sabotage, what string, victim bool, d counters) {
	a.t.Helper()
	if victim && d.panics != 1 {
		a.t.Errorf("%s on the %s: %d panics", what, c.on, d.panics)
	}
	if !victim && d.panics+d.stops+d.restarts+d.rebuilds > 0 {
		a.t.Errorf("%s on the %s: it has cost another server more than a link: %+v", what, c.on, d)
	}
	may := map[outcome]bool{leaves: victim, itself: victim, aLearner: true, newLeader: true}[c.costs]
	if d.looking > 0 && !may {
		a.t.Errorf("%s on the %s: a server has left its role that should not (the one itself: %v): %+v", what, c.on, victim, d)
	}
	if victim && c.costs != leaves && c.costs != newLeader && d.rebuilds > 0 {
		a.t.Errorf("%s on the %s: the pipeline was built anew", what, c.on)
	}
}

// TestThePeerPanics: nobody is above the peer, so the process ends. The others go on, and a new process comes back.
func TestThePeerPanics(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := newArena(t, &panicReport{})
	for _, on := range []string{"follower", "leader"} {
		victim := a.place(on)
		before := a.allCounters()
		a.saboteurs[victim].arm("peer", "TransferLeadership", 1)
		ctx, cancel := context.WithCancel(servertest.Context(t))
		s := a.Members[victim].Server()
		go func() { _ = s.MoveLeader(ctx, 0) }()
		err := servertest.Receive(t, "the end of a server", s.Failed())
		cancel()
		if !strings.Contains(err.Error(), "has no supervisor") {
			t.Errorf("the server ended with %v", err)
		}
		a.Members[victim].Stop() // a process ends by itself
		a.Members[victim].Start()
		a.AwaitServing()
		a.progress("writes after the end of a "+on, 5)
		for i := range a.Members {
			if d := a.counters(i).since(before[i]); i != victim && on != "leader" && d.looking > 0 {
				t.Errorf("server %d has left its role when a follower ended", i+1)
			}
		}
	}
	a.verify()
}

// TestPeerListenerPanicsAtOnce: a server whose peer listeners fail when they are opened opens them again.
func TestPeerListenerPanicsAtOnce(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := newArena(t, &panicReport{})
	const victim = 0 // all others dial it
	a.Members[victim].Stop()
	a.saboteurs[victim].arm("peerlistener", "Started", 2)
	a.Members[victim].Start()
	for range 2 {
		servertest.Receive(t, "the panic", a.saboteurs[victim].hit)
	}
	a.AwaitServing()
	a.Ensemble.MakeLeader(a.Members[victim]) // the others must reach its listeners
	a.AwaitServing()
	a.progress("writes after a peer listener failed at its start", 5)
	a.verify()
}

// TestLeadershipTransferWithAHandlerThatFails makes a learner handler panic on the last message of the old leader. The old leader must
// not wait for that handler: it must follow the successor without disconnecting its clients.
func TestLeadershipTransferWithAHandlerThatFails(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := newArena(t, &panicReport{})
	servertest.RetrySlower(t, zab.TransferLimit, func(time.Duration) error {
		a.AwaitServing()
		a.AwaitLinks()
		a.progress("writes before the transfer", 5)
		from := a.place("leader")
		old, s := a.Members[from], a.saboteurs[from]
		a.forget()
		s.arm("learnerhandler@/learner4-", "TransferLeadership", 1)
		defer s.arm("nobody", "", 0)
		ctx, began := servertest.Context(t), time.Now() // ctx ends before failover.holdClients would end the wait for the handler
		moveErr := old.Server().MoveLeader(ctx, messages.ServerID((from+1)%arenaObserver+1))
		took := time.Since(began)
		err := servertest.Poll(ctx, "the old leader has a role again", func() error {
			if old.Mode() == "" {
				return errors.New("it may be waiting for the handler that has failed")
			}
			return nil
		})
		if err != nil {
			return err
		}
		a.progress("writes after the transfer", 5)
		switch {
		case moveErr != nil:
			err = moveErr
		case len(s.hit) == 0:
			err = errors.New("no handler has failed during the transfer")
		case slices.ContainsFunc(a.writers[from], func(w *writer) bool { return w.losses.Load() > 0 }):
			err = errors.New("the old leader has disconnected a client")
		}
		if err != nil && took >= zab.TransferLimit { // the transfer was canceled or became a failover, but did not wait for the handler
			return fmt.Errorf("%w: the transfer took %v: %w", servertest.ErrTooSlow, took, err)
		}
		return err
	})
	a.verify()
}

// TestElectionPanicsForEver: a server that can't find the others any more must not stay as if it could.
func TestElectionPanicsForEver(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := newArena(t, &panicReport{})
	for _, door := range []string{"election", "peerlistener@electionlistener"} {
		victim := a.place("follower")
		a.saboteurs[victim].arm(door, anyMessage, 1000)
		for stopped := false; !stopped; {
			a.newcomer(false)
			select {
			case err := <-a.Members[victim].Server().Failed():
				stopped = true
				if !strings.Contains(err.Error(), "keeps failing") {
					t.Errorf("the server ended with %v", err)
				}
			case <-time.After(100 * time.Millisecond):
			}
		}
		a.saboteurs[victim].arm("nobody", "", 0)
		a.Members[victim].Stop()
		a.Members[victim].Start()
		a.AwaitServing()
	}
	a.verify()
}
