package client

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Only a leader expires sessions, so a reply from another server proves nothing: a follower that is cut off from its leader answers pings
// and reads for up to syncLimit. A lease needs a time from which no leader, current or future, counts the session's timeout any earlier.
// The client finds that time with probes, one at a time. A probe is a sync, which travels to the leader and back.
//
// The current leader counts from the last activity (touch) that it knows of. A sync is not a touch at the leader. A follower collects
// touches, and reports them only in its reply to the leader's heartbeat. Let P and R be consecutive probes on one connection. Both
// directions between follower and leader preserve order. The follower has therefore replied to every heartbeat that precedes the answer to
// P before it forwards R, and the leader has those replies when it answers R. The answer to R thus confirms all touches up to the last
// heartbeat before the answer to P. serverKind describes how old that heartbeat and its touches can be. The handshake needs no report,
// because the leader itself creates or revalidates the session. If P is completed without a heartbeat, by a commit or with
// followerCommit, the follower reports its touches at that point.
//
// A Troupe server reports only one touch in each 1/32 of the timeout. A Troupe leader adds that interval to the timeout, but the handshake
// does not promise that. The client therefore subtracts the interval.
//
// A later leader gives every session a full timeout when it starts. It starts after the sending of any request that a quorum has
// acknowledged for its predecessor. Troupe's sync is such a request. ZooKeeper's leader answers a sync without a quorum, and continues to
// do so after it has been cut off and replaced. There, some probes are preceded by a write that changes nothing: a multi with one check.
//
// Neither bound depends on how soon a leader is replaced, nor on heartbeats being more frequent than serverKind assumes. Both therefore
// hold with failover.leaderTimeout.
//
// The proven time is the earlier of the two bounds. Each connection starts without either, because it may lead to a deposed leader.

// serverKind is what the handshake reveals about a server's reports to its leader.
//
// The protocol does not reveal the length of a tick. The client assumes that the session timeout is at least two ticks, which servers
// enforce by default.
type serverKind int

const (
	// kindZooKeeper reports all touches at each heartbeat. The leader sends a heartbeat every half tick.
	kindZooKeeper serverKind = iota
	// kindCoarse is a Troupe server that makes no promise in the handshake, such as a member that follows ZooKeeper. It may report only the
	// first touch of each tick, and its sync may be ZooKeeper's.
	kindCoarse
	// kindPrompt is a Troupe server whose sync reports the touches and needs a quorum. See jute.AppendProvesSessions.
	kindPrompt
)

// Probes use negative xids, so they need no place in the queue of pending calls. The xid varies because ZooKeeper matches a committed write
// with its request by session and xid, and could mistake a write of the previous connection for the current one.
const (
	xidProbeFirst int32 = -1 << 16
	xidProbeCount int32 = 1 << 16
)

func isProbe(xid int32) bool { return xid <= xidProbeFirst && xid > xidProbeFirst-xidProbeCount }

// probeInterval returns the time from the answer to a probe until the next probe: a twelfth of the session timeout, rounded up. Three
// intervals must cover the quarter of the timeout that reportedBefore goes back for ZooKeeper. If they are even a nanosecond shorter and
// replies take no time, the proof rests on the fourth probe back, and the lease is a complete interval shorter.
func probeInterval(timeout time.Duration) time.Duration { return (timeout + 11) / 12 }

// prober is the state of the probes on one connection. Times are readings of Client.clock, and 0 means "none".
type prober struct {
	kind      serverKind
	handshake time.Duration // when the connect request was sent

	syncXid  int32         // of the probe in flight; 0 if there is none
	writeXid int32         // of the write that precedes it
	wrote    bool          // that write was committed
	sent     time.Duration // when the probe in flight was sent

	previous time.Duration // when the last successful probe was sent
	quorum   time.Duration // when the last request that a quorum acknowledged was sent
	next     time.Duration // when the next probe is due
	waiting  time.Duration // since when the client has been waiting for a successful probe
}

// Lease makes the session safe for holding a lock. While at least one lease is open, the client continuously proves through the leader
// that the session is alive, and ends the session (see Context, Done and Deadline) before any server can expire it. This holds even if
// the client's server is cut off from the rest of the ensemble, and even with Options.KeepSession.
//
// Lease waits for the first proof, which normally takes two round trips to the leader. It fails if ctx or the session ends first. Call
// release when the guarantee is no longer needed; further calls do nothing.
//
// All leases of a session share twelve syncs per session timeout. On ZooKeeper they also cost up to four writes that change nothing.
func (c *Client) Lease(ctx context.Context) (release func(), err error) {
	e := &c.expiry
	c.mu.Lock()
	e.wanted++
	c.mu.Unlock()
	nudge(c.wakeBeat)
	err = c.waitUntil(ctx, func(now time.Duration) bool {
		fresh := e.provenAt > 0 && now-e.provenAt <= e.timeout/4 && e.after(e.proven)-now >= e.timeout/4
		if e.leases == 0 && !fresh {
			return false
		}
		e.leases++
		c.updateDeadline()
		return true
	})
	if err != nil {
		c.mu.Lock()
		e.wanted--
		c.mu.Unlock()
		return nil, fmt.Errorf("confirm the session with the leader: %w", err)
	}
	return sync.OnceFunc(func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.checkLocked()
		e.wanted--
		e.leases--
		c.updateDeadline()
	}), nil
}

// probeIfDue sends a probe if a lease needs one, and returns when it must be called again. It returns errNoProof if the client should
// try another server. The caller must hold c.mu.
func (c *Client) probeIfDue(now time.Duration) (time.Duration, error) {
	e, p := &c.expiry, &c.beat.prober
	if e.wanted == 0 || c.state != StateSyncConnected { // a read-only server has no leader, and seekQuorum is searching for one
		p.waiting = 0
		return never, nil
	}
	next := never
	switch {
	case p.syncXid == 0 && now < p.next:
		next = p.next
	case p.syncXid == 0:
		c.sendProbe(now)
		fallthrough
	default:
		if p.waiting == 0 {
			p.waiting = now
		}
	}
	if p.waiting == 0 {
		return next, nil
	}
	// This server gets half of the remaining time, and the others get the rest.
	limit := p.waiting + e.timeout/3
	if e.leases > 0 {
		limit = p.waiting + max((e.deadline.load()-p.waiting)/2, e.timeout/8)
	}
	if now >= limit {
		return 0, errNoProof
	}
	return min(next, limit), nil
}

func (c *Client) sendProbe(now time.Duration) {
	p := &c.beat.prober
	p.sent, p.wrote, p.writeXid = now, false, 0
	if p.kind != kindPrompt && (p.quorum == 0 || now-p.quorum >= c.expiry.timeout/4) {
		p.writeXid = c.nextProbeXid()
		check := MultiRecord([]Op{CheckOp(messages.RootPath, -1)})
		c.out = appendRequest(c.out, jute.RequestHeader{Xid: p.writeXid, Op: messages.OpMulti}, check)
	}
	p.syncXid = c.nextProbeXid()
	c.out = appendRequest(c.out, jute.RequestHeader{Xid: p.syncXid, Op: messages.OpSync}, jute.Path(messages.RootPath))
}

func (c *Client) nextProbeXid() int32 {
	c.probes = (c.probes + 1) % xidProbeCount
	return xidProbeFirst - c.probes
}

// probeReply handles the reply to a probe or to the write that precedes it.
func (c *Client) probeReply(h jute.ReplyHeader, d *jute.Decoder) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := &c.beat.prober
	code := h.Err
	switch h.Xid {
	case p.writeXid:
		if code == messages.ErrOK {
			code = messages.ErrMarshalling
			if results := jute.DecodeMultiResults(d); d.Err() == nil && len(results) == 1 {
				code = results[0].Err
			}
		}
		// ZooKeeper also commits a multi that fails because the client may not read the root.
		p.wrote = code == messages.ErrOK || code == messages.ErrNoAuth
	case p.syncXid:
		now := c.noteAnswer(p.sent, code)
		p.syncXid, p.next = 0, now+probeInterval(c.expiry.timeout)
		if code == messages.ErrOK {
			c.probeSucceeded(now)
		}
		nudge(c.wakeBeat)
	default:
		return fmt.Errorf("%w: unexpected reply to request %d", ErrProtocol, h.Xid)
	}
	if code == messages.ErrSessionExpired || code == messages.ErrSessionMoved {
		return errNoProof // the next handshake shows whether the session is alive
	}
	return nil
}

// probeSucceeded advances the proven time. The probe that was just answered is R in the argument above, and p.previous is P.
func (c *Client) probeSucceeded(now time.Duration) {
	e, p := &c.expiry, &c.beat.prober
	if p.previous > 0 && p.quorum > 0 {
		e.proven = max(e.proven, min(c.reportedBefore(p.previous), p.quorum))
		e.provenAt = p.previous
		c.updateDeadline()
		c.broadcast()
	}
	if p.previous == 0 || p.sent-p.previous > e.timeout/6 {
		p.next = now // this probe counts only when another one follows it
	}
	p.previous = p.sent
	if p.wrote || p.kind == kindPrompt {
		p.quorum = p.sent
	}
	if p.wrote || p.writeXid == 0 {
		p.waiting = 0
	}
}

// reportedBefore returns a time no later than the last touch that the server reported with a heartbeat that preceded the answer to the
// probe sent at the given time.
func (c *Client) reportedBefore(probe time.Duration) time.Duration {
	p, timeout := &c.beat.prober, c.expiry.timeout
	var touch time.Duration
	switch p.kind {
	case kindPrompt:
		touch = probe - timeout/jute.TouchesPerTimeout
	case kindCoarse:
		touch = probe - timeout/2
	case kindZooKeeper:
		touch = c.beat.sentAndAnsweredBy(probe - timeout/4)
	}
	return max(touch, p.handshake)
}
