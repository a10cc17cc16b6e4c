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
	"github.com/troupekeeper/troupe/bench/internal/bystander"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/subject"
)

// This file kills an ensemble's leader repeatedly, and records what the clients notice.

const (
	// outageLimit is how long an ensemble may take to serve writes again.
	outageLimit = time.Minute
	// outageCalm is how long clients write undisturbed before the next kill.
	outageCalm = time.Second
	// killClients is the number of clients on each member, and killWindow is the number of writes that each of them sends together.
	killClients, killWindow = 4, 4
)

// Kill is the effect of one leader kill. Its counts cover the time until the next kill, which includes the restart of the member.
type Kill struct {
	Subject string `json:"subject"`
	Round   int    `json:"round"`
	// At is the time of the kill in RFC 3339 format, and Member is the id of the killed server.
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

// outages kills and restarts the leader several times while clients write on all members. The kills are recorded even after an error, so
// that a wrong reply appears in the report.
func (c *comparer) outages(ctx context.Context, servers *subject.Servers, round int) (err error) {
	if _, err := servers.Await(ctx); err != nil {
		return err
	}
	members, name := len(servers.Members), servers.Subject.Name
	s := &killSeries{servers: servers, cfg: c.config(servers.Addresses(), nil)}
	s.cfg.Window = killWindow
	if s.outage, err = failover.Start(s.cfg, max(members, min(killClients*members, s.cfg.Keys.Count))); err != nil {
		return err
	}
	began, meter := time.Now(), bystander.Start()
	for kill := 1; kill <= c.cfg.Kills && err == nil; kill++ {
		if err = s.kill(ctx, round); err != nil {
			err = fmt.Errorf("leader kill %d: %w", kill, err)
		}
	}
	foreign := meter.Stop().Seconds() / time.Since(began).Seconds()
	err = errors.Join(err, s.outage.Stop())
	c.out.Kills = append(c.out.Kills, s.finish()...)
	if err != nil {
		return err
	}
	all := figure.Of(s.all)
	c.addSample(Sample{Measure: measureOutageAny, Subject: name, Round: round, Value: figure.Of(s.first).Median, Values: s.first})
	c.addSample(Sample{Measure: measureOutageAll, Subject: name, Round: round, Value: all.Median, Values: s.all, ForeignCores: foreign})
	c.add(measureOutageLongest, name, round, all.High, nil)
	return nil
}

// kill lets the clients write for a moment, kills the leader, and waits until all clients can write again. It then restarts the member and
// returns its clients to it, so that every kill finds the same number of clients on each member.
func (s *killSeries) kill(ctx context.Context, round int) error {
	select {
	case <-time.After(outageCalm):
	case <-ctx.Done():
		return ctx.Err()
	}
	if err := s.outage.Rebalance(ctx, outageLimit); err != nil {
		return err
	}
	leader, err := s.servers.Await(ctx)
	if err != nil {
		return err
	}
	counts, at := s.outage.Counts(), time.Now().UTC().Format(time.RFC3339Nano)
	if err := s.servers.Kill(leader, s.outage.Mark); err != nil {
		return err
	}
	s.counts = append(s.counts, counts)
	s.kills = append(s.kills, Kill{Subject: s.servers.Subject.Name, Round: round, At: at, Member: s.servers.Members[leader].ID})
	addresses := s.servers.Addresses()
	s.killed = append(s.killed, slices.Index(s.cfg.Servers, addresses[len(addresses)-1]))
	times, err := s.outage.Recovered(ctx, outageLimit)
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
