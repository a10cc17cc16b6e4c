//go:build unix

package failover

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"
)

// probeDelay is the time from a disconnect until the check whether the server is down. A process that is being killed may close its
// connections before its listener.
const probeDelay = 50 * time.Millisecond

// Losses counts lost connections and the requests that failed with them.
type Losses struct {
	// Disconnects counts connections that broke, or that a client gave up after a timeout or an error other than a stage's rejection.
	Disconnects int64 `json:"disconnects"`
	// FailedRequests counts requests that received an error or no reply.
	FailedRequests int64 `json:"failed_requests"`
}

func (l *Losses) add(other Losses) {
	l.Disconnects += other.Disconnects
	l.FailedRequests += other.FailedRequests
}

// Counts holds the totals of one client since the start.
type Counts struct {
	Losses
	// Writes counts acknowledged writes.
	Writes int64
	// WrongReplies is at most 1, because a client stops at its first wrong reply.
	WrongReplies int64
}

// Impact is what all clients noticed during a run, apart from the delays.
type Impact struct {
	// Surviving covers the servers that still accepted TCP connections just after the disconnect, and Killed covers the others.
	Surviving Losses `json:"surviving_servers"`
	Killed    Losses `json:"killed_servers"`
	// WrongReplies counts replies that contradict the client's history, for example because a write was lost, repeated or reordered.
	WrongReplies int64 `json:"wrong_replies"`
}

// Counts returns the totals of each client. Client i starts on server i modulo the number of servers.
func (o *Outage) Counts() []Counts {
	o.mu.Lock()
	defer o.mu.Unlock()
	all := make([]Counts, len(o.writers))
	for i, w := range o.writers {
		all[i] = w.counts
	}
	return all
}

// Rebalance moves every client back to the server on which it started, and waits until it has written there. Such a move keeps the
// session and is not a disconnect. The error reports that a client has failed, or that the limit has passed.
func (o *Outage) Rebalance(ctx context.Context, limit time.Duration) error {
	for _, w := range o.writers {
		w.recalled.Store(true)
	}
	ticker := time.NewTicker(outageBeat)
	defer ticker.Stop()
	deadline := time.Now().Add(limit)
	for slices.ContainsFunc(o.writers, func(w *writer) bool { return w.recalled.Load() }) {
		o.mu.Lock()
		fatal := o.fatal
		o.mu.Unlock()
		if fatal != nil {
			return fatal
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("not every client could return to its first server within %v", limit)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-ticker.C:
		}
	}
	return nil
}

// rejected counts a request that a stage has rejected.
func (o *Outage) rejected(w *writer, why error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	w.trouble = why
	w.counts.FailedRequests++
	o.impact.Surviving.FailedRequests++
	o.causes[fmt.Sprintf("%s: %v", o.cfg.Servers[w.at], why)]++
}

// disconnected counts the writer's connection and its pending requests as lost.
func (o *Outage) disconnected(w *writer, why error) {
	lost := Losses{Disconnects: 1, FailedRequests: int64(len(w.pending))}
	o.mu.Lock()
	defer o.mu.Unlock()
	w.counts.add(lost)
	if o.unattributed == nil {
		return
	}
	server := w.at
	o.tracker.dropped[w.key]++
	if !slices.Contains(w.lostServers, server) {
		w.lostServers = append(w.lostServers, server)
		o.lostClients[o.cfg.Servers[server]]++
	}
	if network, ok := errors.AsType[*net.OpError](why); ok {
		why = network.Err // without the local port, which differs for each connection
	}
	o.causes[fmt.Sprintf("%s: %v", o.cfg.Servers[server], why)]++
	if o.unattributed[server].Disconnects == 0 {
		o.wait.Go(func() { o.attribute(server) })
	}
	o.unattributed[server].add(lost)
}

// attribute checks whether a server is down, and adds its recent losses to the impact. A server that hangs, or that has been restarted
// already, counts as surviving.
func (o *Outage) attribute(server int) {
	<-time.After(probeDelay)
	o.mu.Lock()
	lost := o.unattributed[server]
	o.unattributed[server] = Losses{}
	o.mu.Unlock()
	group := &o.impact.Killed
	if conn, err := net.DialTimeout("tcp", o.cfg.Servers[server], outageReply); err == nil {
		_ = conn.Close()
		group = &o.impact.Surviving
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	group.add(lost)
}
