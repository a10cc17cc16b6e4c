package restore

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// The steps of a restore can block indefinitely: on a hung disk, or in an election without a quorum. A watcher therefore reports to the
// caller independently of them.

const (
	// leaderlessTimeout is how long the server that has replaced its data may be without a leader before the caller queries the others.
	leaderlessTimeout = 5 * time.Second
	// replaceTimeout limits the wait for a server that keeps trying to synchronize the others.
	replaceTimeout = 5 * time.Minute
)

// step is how far a restore has come.
type step uint8

const (
	preparing step = iota // nothing has changed
	replacing             // the data is being replaced, and the result depends on an election
	decided               // the result is known, or the restore was abandoned while preparing
)

// progress is the state of one restore on its leader. It is safe for concurrent use.
type progress struct {
	mu   sync.Mutex
	step step
	zxid messages.Zxid // 0 until the caller has been sent it

	sending sync.Mutex // guards the following fields; a send may block
	send    func(*Report)
	begun   bool // a report has been sent
	ended   bool // the last report has been sent
}

func (p *progress) emit(r *Report) {
	p.sending.Lock()
	defer p.sending.Unlock()
	if !p.ended {
		r.Heartbeats, p.begun, p.ended = true, true, r.Error != "" || r.Outcome != nil
		p.send(r)
	}
}

// beat sends an empty report. It sends nothing during the upload, because an HTTP server must read the request body before it responds.
func (p *progress) beat() {
	p.sending.Lock()
	begun := p.begun
	p.sending.Unlock()
	if begun {
		p.emit(&Report{})
	}
}

// advance changes the step if it is from, and reports whether it was.
func (p *progress) advance(from, to step) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.step != from {
		return false
	}
	p.step = to
	return true
}

func (p *progress) at(s step) bool { return p.advance(s, s) }

func (p *progress) announce(zxid messages.Zxid) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.zxid = zxid
}

// mayTakeEffect reports whether this is the restore with the given zxid, and its result is not known yet. The receiver may be nil.
func (p *progress) mayTakeEffect(zxid messages.Zxid) bool {
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.zxid == zxid && p.step != decided
}

// sleep waits for reportInterval, and returns false if ctx is done first.
func (s *Service) sleep(ctx context.Context) bool {
	over := make(chan struct{})
	defer s.env.Runtime.Clock.After(reportInterval, func() { close(over) }).Stop()
	select {
	case <-over:
		return true
	case <-ctx.Done():
		return false
	}
}

// watch sends heartbeats until ctx is done, and sends the last report itself if the restore cannot continue.
func (s *Service) watch(ctx context.Context, p *progress) {
	var replaced, leaderless time.Duration
	for s.sleep(ctx) {
		_, hasLeader := s.env.Leader()
		stalled := s.env.Runtime.DiskStall().Stalled
		if p.at(replacing) {
			if replaced += reportInterval; !hasLeader || stalled {
				leaderless += reportInterval
			}
		}
		self := s.env.Members.Self()
		last := &Report{}
		switch {
		case stalled && p.advance(preparing, decided):
			last.Fail(problem(http.StatusServiceUnavailable, errors.New("nothing was restored: the leader's disk has stalled; see troupe status")))
		case !s.leads() && p.advance(preparing, decided):
			last.Fail(problem(http.StatusServiceUnavailable, errLeadershipLost))
		case (leaderless >= leaderlessTimeout || replaced >= replaceTimeout) && p.at(replacing):
			last.Fail(undecidedError{fmt.Errorf("server %d began to replace the data, and has not been elected again", self)})
		default:
			p.beat()
			continue
		}
		p.emit(last)
		return
	}
}

var errLeadershipLost = errors.New("nothing was restored: the server performing the restore is no longer the leader; try again")
