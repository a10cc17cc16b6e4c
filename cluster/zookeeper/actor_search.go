package zookeeper

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
)

// This file finds ZooKeeper's leader and detects its loss.

const (
	pollInterval = 100 * time.Millisecond
	// beatTicks is how often, in poll intervals, the learner is asked for its active sessions. ZooKeeper's leader asks for the active
	// sessions every half tick.
	beatTicks = 3
	// detachTicks is the number of poll intervals between checks for clients that must be disconnected.
	detachTicks = 10
	// dialBackoff is the initial delay between attempts to connect to one server.
	dialBackoff = 200 * time.Millisecond
)

// server is a ZooKeeper server, with the result of the last attempt to find the leader there.
type server struct {
	address     string
	conn        *connection // the attempt in progress, or nil
	endedAt     int64       // when the last attempt ended, in monotonic microseconds
	failedSyncs int         // consecutive attempts in which this ZooKeeper server was the leader but synchronization did not complete
	err         error       // why the last attempt failed; nil if there was none, or if this server gave it up for another one
}

// backoff returns the delay before the next attempt. A leader that is already sending its maximum number of snapshots closes new
// connections, and may do so for minutes.
func (s *server) backoff() time.Duration { return dialBackoff << min(s.failedSyncs, 4) }

// addServers builds the server list from the configured addresses and the members in ZooKeeper's own configuration.
func (a *leaderActor) addServers(members []messages.Member) {
	addresses := slices.Clone(a.opts.Servers)
	for _, m := range members {
		for _, at := range m.Addresses {
			at.ElectionPort = 0
			addresses = append(addresses, at.String())
		}
	}
	for _, address := range addresses {
		if !slices.ContainsFunc(a.servers, func(s *server) bool { return s.address == address }) {
			a.servers = append(a.servers, &server{address: address})
		}
	}
}

// poll does the periodic work. Only a leader accepts observers, so all servers are dialed repeatedly until one does.
func (a *leaderActor) poll(ctx actor.Context) {
	if a.stopped {
		return
	}
	self, root, now := ctx.Self(), a.opts.Runtime.System.Root, a.opts.Runtime.Clock.MonoUs()
	a.timer = a.opts.Runtime.Clock.After(pollInterval, func() { root.Send(self, pollTick{}) })
	a.updateLastContact(now)
	if a.ticks++; a.ticks%beatTicks == 0 {
		a.core.Beat()
	}
	if a.ticks%detachTicks == 0 {
		a.detach(now)
	}
	if a.conn != nil {
		limit := a.opts.InitLimit
		if a.core.UpToDate() {
			limit = a.opts.SyncLimit
		}
		if silent := a.conn.silent(now); silent > limit.Microseconds() {
			a.lost(fmt.Errorf("ZooKeeper's leader at %s has been silent for %d ms", a.conn.address, silent/1000))
		}
		return
	}
	for _, s := range a.servers {
		switch {
		case s.conn != nil && s.conn.silent(now) > a.opts.InitLimit.Microseconds():
			a.abandon(s, fmt.Errorf("%s did not respond", s.address))
		case s.conn == nil && (s.endedAt == 0 || now-s.endedAt >= s.backoff().Microseconds()):
			a.dial(ctx, s)
		}
	}
}

func (a *leaderActor) dial(ctx actor.Context, s *server) {
	a.dialed++
	conn := newConnection(&a.opts, s.address, ctx.Self())
	props := a.opts.Runtime.PinnedProps("zookeeper-connection", func() actor.Actor { return conn })
	pid, err := ctx.SpawnNamed(props, fmt.Sprintf("connection-%d", a.dialed))
	if err != nil {
		a.gone(s, err)
		return
	}
	conn.pid, s.conn = pid, conn
}

func (a *leaderActor) serverOf(c *connection) *server {
	if i := slices.IndexFunc(a.servers, func(s *server) bool { return s.conn == c }); i >= 0 {
		return a.servers[i]
	}
	return nil
}

// abandon closes a server's connection.
func (a *leaderActor) abandon(s *server, err error) {
	s.conn.abandon()
	a.opts.Runtime.System.Root.Stop(s.conn.pid)
	a.gone(s, err)
}

func (a *leaderActor) gone(s *server, err error) {
	s.conn, s.endedAt, s.err = nil, a.opts.Runtime.Clock.MonoUs(), err
}

// leaderFound continues with the first leader that responds.
func (a *leaderActor) leaderFound(ctx actor.Context, m leaderFound) {
	s := a.serverOf(m.conn)
	if s == nil {
		return // the connection was abandoned
	}
	if err := a.core.Connected(s.address, m.epoch); err != nil {
		a.abandon(s, err)
		return
	}
	a.conn, a.output, a.writing = m.conn, nil, false
	s.failedSyncs++
	for _, other := range a.servers {
		if other != s && other.conn != nil {
			a.abandon(other, nil)
		}
	}
}

// connClosed handles a connection's final message.
func (a *leaderActor) connClosed(c *connection, err error) {
	s := a.serverOf(c)
	switch {
	case s == nil:
	case c != a.conn:
		if errors.Is(err, syscall.ECONNREFUSED) { // servers that are not the leader refuse connections
			err = fmt.Errorf("%s refused the connection", s.address)
		}
		a.abandon(s, err)
		a.noLeader()
	case errors.Is(err, txn.ErrFormat) || errors.Is(err, tree.ErrRecord):
		a.core.stop("cannot decode the data from ZooKeeper's leader at %s: %v", c.address, err)
	default:
		if errors.Is(err, io.EOF) {
			err = errors.New("it closed the connection")
		}
		a.lost(fmt.Errorf("lost ZooKeeper's leader at %s: %w", c.address, err))
	}
}

// noResponseHint lists the likely causes of errNoResponse. It is appended only once for all servers.
const noResponseHint = ". The port must be the first port of a server.N line in ZooKeeper's configuration; if it is, the server requires " +
	"TLS (sslQuorum) or SASL (quorum.auth.serverRequireSasl)"

// noLeader reports why no leader was found, once all servers have been tried.
func (a *leaderActor) noLeader() {
	reasons, hint := make([]string, len(a.servers)), ""
	for i, s := range a.servers {
		if s.err == nil {
			return
		}
		reasons[i] = s.err.Error()
		if errors.Is(s.err, errNoResponse) {
			hint = noResponseHint
		}
	}
	a.core.Lost("no ZooKeeper server is the leader: " + strings.Join(reasons, "; ") + hint)
}

// childGone handles a connection actor that failed without sending its final message.
func (a *leaderActor) childGone(who *actor.PID) {
	for _, s := range a.servers {
		if s.conn != nil && s.conn.pid.Equal(who) {
			a.connClosed(s.conn, errors.New("the local connection actor failed"))
		}
	}
}

// lost closes the connection to the leader and starts looking for the next one.
func (a *leaderActor) lost(err error) {
	for _, s := range a.servers {
		s.err = nil
	}
	a.disconnect(err)
	a.core.Lost(err.Error())
}

func (a *leaderActor) disconnect(err error) {
	a.updateLastContact(a.opts.Runtime.Clock.MonoUs())
	if s := a.serverOf(a.conn); a.conn != nil && s != nil {
		a.abandon(s, err)
	}
	a.conn, a.output = nil, nil
}
