//go:build unix

package load

import (
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/troupekeeper/troupe/bench/internal/socket"
	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/wire"
)

// DryRun runs a load without a server, for testing loads. Requests are never written to a socket, and the test supplies the replies.
type DryRun struct {
	// Load is the load under test. It has been started on all Sessions.
	Load     Load
	Sessions []*Session
	loop     *loop
	peers    []int // the peer ends of the sessions' socket pairs
}

// NewDryRun starts a scenario's load on the given number of sessions, with a window of one request each. The caller must call Close.
func NewDryRun(scenario Scenario, sessions int) (*DryRun, error) {
	cfg := DefaultConfig()
	part := Part{Loops: 1, Window: 1, Keys: 1, Random: keyspace.NewRandom(1), Keyspace: cfg.Keys}
	d := &DryRun{Load: scenario.Load(part)}
	var err error
	if d.loop, err = newLoop(&cfg, 0, d.Load, &atomic.Int32{}, time.Now()); err != nil {
		return nil, err
	}
	for i := range sessions {
		fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0)
		if err != nil {
			d.Close()
			return nil, fmt.Errorf("create a socket pair for a session: %w", err)
		}
		s := &Session{loop: d.loop, index: i, fd: fds[0], state: stateOpen}
		for len(d.loop.byFD) <= s.fd {
			d.loop.byFD = append(d.loop.byFD, nil)
		}
		d.loop.byFD[s.fd] = s
		d.loop.live++
		d.Sessions, d.peers = append(d.Sessions, s), append(d.peers, fds[1])
		d.Load.Start(s)
	}
	return d, nil
}

// Answer advances the clock by a millisecond, discards the session's outstanding requests and delivers a reply to the load. While the
// load handles the reply, [Session.Answer] returns the record argument.
func (d *DryRun) Answer(session int, op wire.Op, key uint32, code int32, record []byte) {
	s := d.Sessions[session]
	s.out, s.record = nil, record
	d.loop.now += time.Millisecond
	s.waiting.clear()
	d.Load.Answered(s, op, key, code)
}

// Tick discards all outstanding requests and calls the load's Tick with the given time.
func (d *DryRun) Tick(now time.Duration) {
	for _, s := range d.Sessions {
		s.out = nil
		s.waiting.clear()
	}
	d.Load.Tick(now, d.Sessions)
}

// Wrong returns the number of replies that the load reported as wrong, and the sorted error messages.
func (d *DryRun) Wrong() (count int64, why []string) {
	return d.loop.rec.wrong, slices.Sorted(maps.Keys(d.loop.rec.messages))
}

// Lost returns the number of sessions that the load has abandoned.
func (d *DryRun) Lost() int64 { return d.loop.rec.lost }

// Close closes the sockets.
func (d *DryRun) Close() {
	for _, s := range d.Sessions {
		if s.fd >= 0 {
			socket.Close(s.fd)
		}
	}
	for _, fd := range d.peers {
		socket.Close(fd)
	}
	d.loop.poll.Close()
}
