//go:build unix

package compare

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/bench/failover"
	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/subject"
	"github.com/troupekeeper/troupe/server/tool/sleep"
)

// This file kills or freezes an ensemble's leader repeatedly, and records what the clients notice.

const (
	// outageLimit is how long an ensemble may take to serve writes again.
	outageLimit = time.Minute
	// outageCalm is how long clients write undisturbed before the next kill.
	outageCalm = time.Second
	// killClients is the number of clients on each member, and killWindow is the number of writes that each of them sends together.
	killClients, killWindow = 4, 4
)

// leaderFailure is one way in which a leader fails, with its names in the report.
type leaderFailure struct {
	name, victim, title string
	first, all, longest string // the measures
	count               func(Config) int
	records             func(*Comparison) *[]Kill
	// silent is true if the leader is frozen, so that its connections stay open.
	silent bool
}

var leaderFailures = []leaderFailure{
	{
		name: "leader kill", victim: "killed leader", title: KillsTitle,
		first: measureOutageAny, all: measureOutageAll, longest: measureOutageLongest,
		count: func(c Config) int { return c.Kills }, records: func(c *Comparison) *[]Kill { return &c.Kills },
	},
	{
		name: "leader freeze", victim: "frozen leader", title: FreezesTitle, silent: true,
		first: measureFrozenAny, all: measureFrozenAll, longest: measureFrozenLongest,
		count: func(c Config) int { return c.Freezes }, records: func(c *Comparison) *[]Kill { return &c.Freezes },
	},
}

// Kill is the effect of one leader kill, or of a freeze, which ends with a kill. Its counts cover the time until the next one, which
// includes the restart of the member.
type Kill struct {
	Subject string `json:"subject"`
	Round   int    `json:"round"`
	// At is the time of the failure in RFC 3339 format, and Member is the id of the killed server.
	At     string `json:"at"`
	Member int    `json:"member"`
	// Surviving covers the clients that were connected to the other members, and Killed those of the leader.
	Surviving ClientGroup `json:"surviving_members"`
	Killed    ClientGroup `json:"killed_leader"`
	// Writes counts acknowledged writes.
	Writes       int64 `json:"writes"`
	WrongReplies int64 `json:"wrong_replies"`
}

// ClientGroup is the effect of a kill on some of the clients.
type ClientGroup struct {
	Clients int64 `json:"clients"`
	// Disconnected counts the clients that lost a connection at least once, even if they resumed their sessions immediately.
	Disconnected int64 `json:"disconnected"`
	// FailedRequests counts requests that received an error or no reply.
	FailedRequests int64 `json:"failed_requests"`
}

// killSeries holds the state of one subject's kills in one round.
type killSeries struct {
	failure leaderFailure
	servers *subject.Servers
	outage  *failover.Outage
	cfg     load.Config
	kills   []Kill
	// killed holds the index in cfg.Servers of each killed leader.
	killed []int
	// counts holds the clients' totals just before each kill.
	counts [][]failover.Counts
	// first and all are the milliseconds from each kill until the first client and all clients have written again.
	first, all []float64
}

// outages measures each kind of leader failure that is selected.
func (c *comparer) outages(ctx context.Context, servers *subject.Servers, round int) error {
	for _, f := range leaderFailures {
		if f.count(c.cfg) == 0 || !c.selected.any(f.first, f.all, f.longest) {
			continue
		}
		if err := c.failLeaders(ctx, f, servers, round); err != nil {
			return err
		}
	}
	return nil
}

// failLeaders makes the leader fail several times while clients write on all members. The failures are recorded even after an error, so
// that a wrong reply appears in the report.
func (c *comparer) failLeaders(ctx context.Context, f leaderFailure, servers *subject.Servers, round int) (err error) {
	if _, err := servers.Await(ctx); err != nil {
		return err
	}
	members, name := len(servers.Members), servers.Subject.Name
	s := &killSeries{failure: f, servers: servers, cfg: c.config(servers.Addresses(), nil)}
	s.cfg.Window = killWindow
	if s.outage, err = failover.Start(s.cfg, max(members, min(killClients*members, s.cfg.Keys.Count))); err != nil {
		return err
	}
	s.outage.SetRoundTrip(c.cfg.RoundTrip)
	if f.silent {
		// The default is shorter than syncLimit, so the clients would give up connections that a client library keeps.
		timeout := s.cfg.SessionTimeout * 2 / 3
		s.outage.SetReplyTimeout(timeout)
		c.out.FreezeTiming = fmt.Sprintf("all servers have %s, and otherwise their default timing; clients wait up to %v for a reply",
			subject.EnsembleTiming, timeout)
	}
	began := time.Now()
	meter := machine.StartMeter()
	for kill := 1; kill <= f.count(c.cfg) && err == nil; kill++ {
		if err = s.kill(ctx, round); err != nil {
			err = fmt.Errorf("%s %d: %w", f.name, kill, err)
		}
	}
	foreign := meter.Stop().Seconds() / time.Since(began).Seconds()
	err = errors.Join(err, s.outage.Stop())
	records := f.records(c.out)
	*records = append(*records, s.finish()...)
	if err != nil {
		return err
	}
	all := figure.Of(s.all)
	c.addSample(Sample{Measure: f.first, Subject: name, Round: round, Value: figure.Of(s.first).Median, Values: s.first})
	c.addSample(Sample{Measure: f.all, Subject: name, Round: round, Value: all.Median, Values: s.all, ForeignCores: foreign})
	c.add(f.longest, name, round, all.High, nil)
	return nil
}

// kill lets the clients write for a moment, and measures one failure of the leader. It then restarts the member and returns its clients
// to it, so that every failure finds the same number of clients on each member.
func (s *killSeries) kill(ctx context.Context, round int) error {
	if err := sleep.For(ctx, outageCalm); err != nil {
		return err
	}
	if err := s.outage.Rebalance(ctx, outageLimit); err != nil {
		return err
	}
	leader, err := s.servers.Await(ctx)
	if err != nil {
		return err
	}
	addresses, at := s.servers.Addresses(), time.Now().UTC().Format(time.RFC3339Nano)
	server := slices.Index(s.cfg.Servers, addresses[len(addresses)-1])
	s.counts, s.killed = append(s.counts, s.outage.Counts()), append(s.killed, server)
	s.kills = append(s.kills, Kill{Subject: s.servers.Subject.Name, Round: round, At: at, Member: s.servers.Members[leader].ID})
	times, err := s.fail(ctx, leader, server)
	if err != nil {
		return err
	}
	s.first, s.all = append(s.first, times.Any.Seconds()*1000), append(s.all, times.All.Seconds()*1000)
	if err := s.servers.StartMember(leader); err != nil {
		return err
	}
	if _, err = s.servers.Await(ctx); err != nil {
		return err
	}
	return s.outage.Rebalance(ctx, outageLimit)
}

// fail kills or freezes the leader, whose index in cfg.Servers is server, and waits until the clients can write again. It does not wait
// for the clients of a frozen leader, whose pause depends only on their own timeout.
func (s *killSeries) fail(ctx context.Context, leader, server int) (times failover.Times, err error) {
	if !s.failure.silent {
		if err := s.servers.Kill(leader, s.outage.Mark); err != nil {
			return times, err
		}
		return s.outage.Recovered(ctx, outageLimit)
	}
	err = s.servers.Freeze(leader, func() (err error) {
		s.outage.MarkExcept(server)
		times, err = s.outage.Recovered(ctx, outageLimit)
		return err
	})
	return times, err
}

// finish divides the clients' totals among the kills. The first kill also gets the time before it, so that no disconnect is omitted.
func (s *killSeries) finish() []Kill {
	counts := append(s.counts, s.outage.Counts())
	counts[0] = make([]failover.Counts, len(counts[0]))
	for i := range s.kills {
		s.kills[i].count(counts[i], counts[i+1], func(client int) bool { return client%len(s.cfg.Servers) == s.killed[i] })
	}
	return s.kills
}

// count adds the difference between two totals of each client to the client's group.
func (k *Kill) count(before, after []failover.Counts, onLeader func(client int) bool) {
	for client, from := range before {
		to, group := after[client], &k.Surviving
		if onLeader(client) {
			group = &k.Killed
		}
		group.Clients++
		group.Disconnected += min(1, to.Disconnects-from.Disconnects)
		group.FailedRequests += to.FailedRequests - from.FailedRequests
		k.Writes += to.Writes - from.Writes
		k.WrongReplies += to.WrongReplies - from.WrongReplies
	}
}
