package sim

import (
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature/join"
)

// joining runs join.Bootstrap on waiting servers and the join.Reconciler actor on members, and delivers their calls.
type joining struct {
	waiting map[*process]*join.Bootstrap
	members map[*life]*joinedMember
	// adjust, if not nil, modifies a reconciler before it starts.
	adjust func(*join.Reconciler)
}

func newJoining() *joining {
	return &joining{waiting: map[*process]*join.Bootstrap{}, members: map[*life]*joinedMember{}}
}

type joinedMember struct {
	process     uint64
	autoRemoved map[messages.ServerID]messages.Zxid
	unnoticed   bool // it still served when it was removed for its absence, which needs a members.removeAfter below syncLimit
}

const (
	queryTimeout   = time.Second
	requestTimeout = 3 * time.Second
	roundInterval  = 200 * time.Millisecond
)

var errNoResponse = errors.New("no response")

func (s *server) process() *process {
	if s.life != nil {
		return s.life.process
	}
	return s.waiting
}

// call runs handle on the server at an address and passes its reply to done, subject to the network's delays and partitions and to
// crashes and pauses of both processes. If no reply arrives, done receives the zero value.
func call[T any](from *server, address string, timeout time.Duration, handle func(to *server, reply func(T)), done func(T)) {
	w, caller := from.w, from.process()
	host, _, _ := net.SplitHostPort(address)
	var none T
	finished := false
	finish := func(v T) {
		if !finished {
			finished = true
			done(v)
		}
	}
	timer := caller.After(timeout, func() { finish(none) })
	reply := func(v T) {
		w.later(w.delay(host, from.name), func() {
			if w.net.Reachable(host, from.name) {
				timer.Stop()
				caller.run(func() { finish(v) })
			}
		})
	}
	w.later(w.delay(from.name, host), func() {
		i := slices.IndexFunc(w.servers, func(s *server) bool { return s.name == host })
		switch {
		case !w.net.Reachable(from.name, host):
		case i < 0 || w.servers[i].process() == nil:
			reply(none)
		default:
			to := w.servers[i]
			to.process().run(func() { handle(to, reply) })
		}
	})
}

func electionAddress(m messages.Member) string { return m.Addresses[0].Host + ":3888" }

// query requests the join.Presence of the server at each address. The argument by is the caller's own presence, or empty.
func (j *joining) query(from *server, by join.Presence, addresses []string, done func([]join.Presence)) {
	all, open := make([]join.Presence, len(addresses)), len(addresses)
	if open == 0 {
		done(nil)
	}
	for i, address := range addresses {
		call(from, address, queryTimeout, func(to *server, reply func(join.Presence)) {
			if to.life == nil {
				reply(j.waiting[to.waiting].Asked(by, to.waiting.MonoUs()/1000))
			} else if member := j.members[to.life]; member != nil { // otherwise the process has failed to start
				reply(join.PresenceOf(member.process, to.life.board.Status(), true))
			}
		}, func(p join.Presence) {
			all[i] = p
			if open--; open == 0 {
				done(all)
			}
		})
	}
}

func (j *joining) discover(s *server) {
	w := s.w
	b := &join.Bootstrap{
		Process: w.rand.Uint64() | 1, Hosts: w.joinHosts(), Line: s.ownLine(), Standing: join.Empty, Expect: w.plan.bootstrapExpect, Pod: -1,
	}
	if b.Line.ID = s.myid; s.volume.standalone {
		b.Standing = join.Stored
	}
	j.waiting[s.waiting] = b
	j.round(s, b)
}

// round is one round of join.Candidate.Find.
func (j *joining) round(s *server, b *join.Bootstrap) {
	p := s.waiting
	var addresses []string
	for _, host := range b.Hosts {
		addresses = append(addresses, host+":3888")
	}
	addresses = append(addresses, b.Addresses()...)
	proceed := func(problem string, final bool) {
		if !final {
			s.w.trace.say(s.name, "waits: %s", problem)
			p.After(roundInterval, func() { j.round(s, b) })
			return
		}
		s.kill("exits: " + problem)
		s.w.later(time.Second, s.start)
	}
	j.query(s, b.Presence(), addresses, func(all []join.Presence) {
		round := make([]join.Sighting, len(all))
		for i := range all {
			if round[i].Address, round[i].Presence = addresses[i], all[i]; i < len(b.Hosts) {
				round[i].Host = b.Hosts[i]
			}
		}
		switch d := b.Step(round, p.MonoUs()/1000); {
		case d.ID != 0:
			s.joined(d.ID, d.Members)
		case d.Enter == "":
			proceed(d.Waits+d.Fails, d.Fails != "")
		default:
			j.request(s, d.Enter, b.Request(), func(a join.Answer) {
				if m, err := messages.ParseMembership(a.Members); err == nil && m.Version != 0 {
					s.joined(a.ID, m)
				} else {
					proceed(a.Problem, a.Final)
				}
			})
		}
	})
}

func (j *joining) request(from *server, address string, r join.Request, done func(join.Answer)) {
	call(from, address, requestTimeout, func(to *server, reply func(join.Answer)) { j.enter(to, r, reply) }, func(a join.Answer) {
		if a.Members == "" && a.Problem == "" {
			a.Problem = errNoResponse.Error()
		}
		done(a)
	})
}

func isLeader(s cluster.Status) bool {
	return s.State == messages.Leading && s.Phase == zab.PhaseBroadcast
}

func connected(s cluster.Status, id messages.ServerID) bool {
	return slices.ContainsFunc(s.Learners, func(l zab.LearnerStatus) bool { return l.ID == id })
}

// enter handles a request to join, as join.Host does.
func (j *joining) enter(s *server, r join.Request, reply func(join.Answer)) {
	if s.life == nil {
		reply(join.Answer{})
		return
	}
	l, status := s.life, s.life.board.Status()
	if !isLeader(status) {
		if leader, known := status.Members.Member(status.Leader); known && !r.Passed {
			r.Passed = true
			j.request(s, electionAddress(leader), r, reply)
		} else {
			reply(join.Answer{Problem: "no leader"})
		}
		return
	}
	affected := join.Affected(r, status.Members)
	j.survey(s, affected, func(all map[messages.ServerID]join.Presence) {
		kept, _, _ := l.store.Membership()
		situation := join.Situation{
			Members: status.Members, Former: kept.Former, Taken: map[messages.ServerID]bool{}, AutoRemoved: j.members[l].autoRemoved[r.ID],
			Recovery: status.Recovery,
			InStep: func(id messages.ServerID) bool {
				return slices.ContainsFunc(status.Learners, func(l zab.LearnerStatus) bool { return l.ID == id && l.Synced && !l.Observer })
			},
		}
		for id, p := range all {
			follows := r.Standing != join.Following && connected(l.board.Status(), id)
			situation.Taken[id] = p.Process != r.Process && (p.Process != 0 || follows)
		}
		c, id, err := join.Plan(r, situation)
		if err != nil || c == nil {
			reply(join.AnswerOf(id, status.Members, err))
			return
		}
		l.changeMembers(*c, func(m messages.Membership, err error) {
			atAddress := join.Affected(join.Request{Line: r.Line}, m)
			if err == nil && !slices.ContainsFunc(atAddress, func(o messages.Member) bool { return o.ID == id }) {
				err = errors.New("the leader has changed")
			}
			reply(join.AnswerOf(id, m, err))
		})
	})
}

// survey requests the join.Presence of each member.
func (j *joining) survey(s *server, members []messages.Member, done func(map[messages.ServerID]join.Presence)) {
	var addresses []string
	for _, m := range members {
		addresses = append(addresses, electionAddress(m))
	}
	j.query(s, join.Presence{}, addresses, func(all []join.Presence) {
		byID := map[messages.ServerID]join.Presence{}
		for i, m := range members {
			byID[m.ID] = all[i]
		}
		done(byID)
	})
}

// changeMembers proposes a reconfiguration on the leader, and reports the new membership once it is in effect.
func (l *life) changeMembers(c messages.MembershipChange, done func(messages.Membership, error)) {
	view := l.view.Load()
	if view == nil || view.Role != stage.RoleLeader {
		done(messages.Membership{}, errors.New("not the leader"))
		return
	}
	deadline := l.process.MonoUs() + requestTimeout.Microseconds()
	var await func(messages.Zxid, error)
	await = func(version messages.Zxid, err error) {
		switch m := l.board.Status().Members; {
		case err != nil || m.Version >= version:
			done(m, err)
		case l.process.MonoUs() > deadline:
			done(m, errNoResponse)
		default:
			l.process.After(10*time.Millisecond, func() { await(version, nil) })
		}
	}
	l.rt.System.Root.Send(view.Prep(), stage.ChangeMembers{Change: c, Done: await})
}

func (j *joining) starting(s *server, _ *cluster.Options) {
	if !s.w.plan.joins {
		return
	}
	l, m := s.life, &joinedMember{process: s.w.rand.Uint64() | 1, autoRemoved: map[messages.ServerID]messages.Zxid{}}
	j.members[l] = m
	r := &join.Reconciler{
		Process: m.process, Status: l.board.Status, Seeks: true, Line: s.ownLine(), Log: s.logger(),
		RemoveAfter: s.w.plan.removeAfter, BootstrapExpect: s.w.plan.bootstrapExpect,
		Enter: func(_ context.Context, r join.Request, done func(join.Answer)) {
			j.enter(s, r, func(a join.Answer) {
				done(a)
				if a.Final && r.Removed && m.unnoticed { // the leader has forgotten the reason, and its reply advises a restart
					s.w.later(0, func() { s.stop(s.start) })
				}
			})
		},
		Remove: func(_ context.Context, id messages.ServerID, c messages.MembershipChange, done func(error)) {
			l.changeMembers(c, func(left messages.Membership, err error) {
				if err == nil {
					m.autoRemoved[id] = left.Version
					for _, other := range s.w.servers {
						if other.id == id && other.serving() {
							j.members[other.life].unnoticed = true
						}
					}
				}
				done(err)
			})
		},
	}
	if j.adjust != nil {
		j.adjust(r)
	}
	r.Start(l.rt) // it stops with the simulated process
}

// leave handles troupe leave as join.Host and join.Remove do.
func (j *joining) leave(s *server, id messages.ServerID, done func(messages.Membership, error)) {
	l := s.life
	j.survey(s, l.board.Status().Members.Members, func(all map[messages.ServerID]join.Presence) {
		status := l.board.Status()
		healthy := func(id messages.ServerID) bool {
			return all[id].Process != 0 && !all[id].Excluded && join.InStep(status, id)
		}
		absent := func(id messages.ServerID) bool { return all[id].Process == 0 && !join.InStep(status, id) }
		c, err := join.PlanLeave(join.Departure{ID: id, Always: true}, status.Members, healthy, absent, s.w.plan.bootstrapExpect)
		if err != nil {
			done(status.Members, err)
			return
		}
		l.changeMembers(*c, func(left messages.Membership, err error) {
			if _, member := left.Member(id); err == nil && member {
				err = errors.New("the leader has changed")
			}
			done(left, err)
		})
	})
}
