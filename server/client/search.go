package client

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"time"
)

const (
	backoffFirst = 50 * time.Millisecond
	backoffMax   = time.Second
	// maxSpread is the longest random delay before the first attempt to reconnect. It keeps the clients of a failed server from arriving
	// at the other servers all at the same moment.
	maxSpread = 200 * time.Millisecond
	// roundsBeforeProbe is the number of failed rounds after which the client investigates why servers close its connections. Until then
	// they may be starting or electing a leader.
	roundsBeforeProbe = 3
	// minFirstRound and minFirstAttempt apply until a server has granted a timeout. Servers raise a short Options.Timeout, by default to 4 s,
	// so it does not indicate how quickly they respond.
	minFirstRound   = 4 * time.Second
	minFirstAttempt = time.Second
	// hurriedAttempts is the number of short attempts that fit into a session timeout.
	hurriedAttempts = 4
	// maxHurriedTimeouts is the number of consecutive rounds in which a short attempt may time out.
	maxHurriedTimeouts = 12
)

// search tries the servers in rounds until one accepts the session. lost is the target of the previous connection, or nil for the first
// connection. search returns nil if the session has ended.
func (c *Client) search(lost *target) *link {
	ctx, cancel := context.WithCancel(c.running)
	defer cancel()
	mode := loginReconnect
	if lost == nil {
		mode = loginFirst
	}
	r := newResolver(&c.opts, lost)
	var round roundResult
	for rounds, timeouts := 1, 0; ctx.Err() == nil; rounds++ {
		// After an outage, a successor must replace the old session's nodes within one timeout, and a server that is starting may accept a
		// connection without ever replying. If short attempts keep timing out, a round has the full time, in case the servers are only slow.
		if timeouts++; !round.hurried || !round.timedOut {
			timeouts = 0
		}
		round = roundResult{hurried: c.opts.successor && lost == nil && timeouts < maxHurriedTimeouts}
		for l := range r.round(ctx, lost == nil && !c.opts.Wait) {
			if found := c.tryServer(ctx, l, mode, &round); found != nil {
				return found
			}
		}
		switch {
		case ctx.Err() != nil:
		case lost == nil:
			c.firstRoundFailed(ctx, rounds, round)
		default:
			c.roundFailed(ctx, rounds, round)
		}
		pause(ctx, c.backoff(rounds))
	}
	return nil
}

// tryServer tries each address of one server, and records the failures in round.
func (c *Client) tryServer(ctx context.Context, l lookup, mode loginMode, round *roundResult) *link {
	err := l.err
	candidates := max(len(c.opts.Servers), len(l.targets))
	if round.hurried {
		candidates = max(candidates, hurriedAttempts)
	}
	for _, t := range l.targets {
		start, limit := time.Now(), c.attemptTimeout(candidates)
		found, failure := c.attach(ctx, t, limit, mode)
		if failure == nil {
			return found
		}
		if errors.Is(failure, ErrSessionExpired) || errors.Is(failure, ErrAuthFailed) || errors.As(failure, new(*Error)) {
			c.finish(failure)
		}
		if ctx.Err() != nil {
			return nil
		}
		round.timedOut = round.timedOut || time.Since(start) >= limit
		if hungUp(failure) && RejectionOf(failure) == nil {
			round.hungUp = append(round.hungUp, t)
		}
		// A server's response explains more than the failure to reach another address of the same name.
		var op *net.OpError
		if unreachable := errors.As(failure, &op) && op.Op == "dial"; err == nil || !unreachable {
			err = failure
		}
	}
	c.opts.Logger.Debug("failed to connect to a server", "server", c.opts.Servers[l.index], "error", err)
	round.add(l.index, err)
	return nil
}

// roundResult describes how the servers failed in one round.
type roundResult struct {
	hurried  bool         // the attempts were short
	timedOut bool         // an attempt used all its time
	cause    error        // the last error, or the last error of an unusable server
	unusable map[int]bool // by index into Options.Servers
	mayPass  bool         // an unusable server may become usable without a change of settings
	early    []int        // the servers whose error is an earlyEnd
	hungUp   []target     // these closed the connection instead of replying to the handshake
}

func (r *roundResult) add(server int, err error) {
	if errors.As(err, new(*earlyEnd)) {
		r.early = append(r.early, server)
	}
	switch {
	case errors.As(err, new(*unusable)):
		r.mayPass = r.mayPass || mayPass(err)
		if r.unusable == nil {
			r.unusable = map[int]bool{}
		}
		r.unusable[server], r.cause = true, err
	case len(r.unusable) == 0:
		r.cause = err
	}
}

// failure returns the error for the whole round, and reports whether all servers are permanently unusable.
func (r *roundResult) failure(o *Options) (hopeless bool, err error) {
	if len(r.unusable) == len(o.Servers) {
		return !r.mayPass, r.cause
	}
	err = r.cause
	if op := (*net.OpError)(nil); len(r.unusable) == 0 && errors.As(err, &op) {
		err = op.Err // the message already names the address
	}
	return false, fmt.Errorf("%w at %s: %w", ErrNoServer, o.given, err)
}

// firstRoundFailed decides whether Connect fails.
func (c *Client) firstRoundFailed(ctx context.Context, rounds int, round roundResult) {
	if c.opts.Wait && rounds == roundsBeforeProbe && len(round.early)+len(round.unusable) == len(c.opts.Servers) {
		for _, i := range round.early {
			mismatch := c.opts.otherProtocol(ctx, c.opts.Servers[i])
			if mismatch == nil {
				break
			}
			round.add(i, mismatch)
		}
	}
	hopeless, err := round.failure(&c.opts)
	var early *earlyEnd
	if !c.opts.Wait && errors.As(round.cause, &early) {
		if mismatch := c.opts.otherProtocol(ctx, early.server); mismatch != nil {
			err = mismatch
		}
	}
	if hopeless || !c.opts.Wait {
		c.finish(err)
		return
	}
	c.lastFailure = err
	c.logRound(rounds, err)
}

// roundFailed fails the requests that wait for a connection.
func (c *Client) roundFailed(ctx context.Context, rounds int, round roundResult) {
	if rounds%roundsBeforeProbe == 0 && !c.opts.KeepSession {
		c.detectRestore(ctx, round.hungUp)
	}
	_, err := round.failure(&c.opts)
	c.logRound(rounds, err)
	c.failAll(fmt.Errorf("%w: %w", ErrConnectionLoss, err))
}

// logRound logs failed rounds at doubling intervals.
func (c *Client) logRound(rounds int, err error) {
	if rounds&(rounds-1) == 0 {
		c.opts.Logger.Warn("no server accepted the connection; retrying", "rounds", rounds, "error", err)
	}
}

// attemptTimeout returns how long one of several candidates may take to respond before the next one is tried.
func attemptTimeout(session time.Duration, candidates int) time.Duration {
	return max(session/time.Duration(candidates), 500*time.Millisecond)
}

// attemptTimeout also leaves time for another candidate before the session's deadline.
func (c *Client) attemptTimeout(candidates int) time.Duration {
	c.mu.Lock()
	timeout, granted := c.timeout, c.expiry.timeout != 0
	c.mu.Unlock()
	if !granted {
		return max(attemptTimeout(max(timeout, minFirstRound), candidates), minFirstAttempt)
	}
	return min(attemptTimeout(timeout, candidates), max(c.remaining()/2, timeout/10))
}

// backoff returns the delay after the given number of consecutive failures. Several attempts still fit in before the session's deadline.
func (c *Client) backoff(failures int) time.Duration {
	return c.opts.jitter.backoff(failures, max(c.remaining()/4, backoffFirst/5))
}

// jitter is the source of random delays. It returns a duration in [0, n), and must be safe for concurrent use. Nil means the global source.
type jitter func(n time.Duration) time.Duration

func (j jitter) below(n time.Duration) time.Duration {
	if j == nil {
		return rand.N(n)
	}
	return j(n)
}

// backoff returns a random delay that grows with the number of consecutive failures, up to limit.
func (j jitter) backoff(failures int, limit time.Duration) time.Duration {
	longest := min(backoffFirst<<min(failures-1, 10), backoffMax, limit)
	return longest/2 + j.below(longest/2)
}

// spread returns a random delay for the first attempt after a failure that many clients may share.
func (j jitter) spread(session time.Duration) time.Duration {
	return j.below(min(session/40, maxSpread) + 1)
}

// pause waits for d or until ctx ends.
func pause(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}
