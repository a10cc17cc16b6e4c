package client

import (
	"context"
	"iter"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"time"
)

const (
	// lookupHeadStart is how long the client waits for the addresses of one server before it also looks up the next server.
	lookupHeadStart = 100 * time.Millisecond
	// minLookupTimeout gives a lookup time to succeed even if the session timeout is short and two name servers are dead, each of which
	// costs 5 s. A slow lookup delays no other server.
	minLookupTimeout = 12 * time.Second
)

// target is one address of one of Options.Servers.
type target struct {
	index   int    // into Options.Servers
	server  string // as in Options.Servers; TLS and SASL use its host name
	address string // to dial
}

// lookup is the result of resolving one of Options.Servers.
type lookup struct {
	index   int
	targets []target
	err     error
}

// resolver finds the addresses to try during one search for a server. It caches nothing: each round looks every name up again. A lookup
// that takes longer than a round continues, and a later round uses its result.
type resolver struct {
	opts    *Options
	lost    *target // of the previous connection, which is tried last; nil if there was none
	pending []bool  // by server: a lookup is running, or its result is in results
	results chan lookup
}

func newResolver(opts *Options, lost *target) *resolver {
	n := len(opts.Servers)
	return &resolver{opts: opts, lost: lost, pending: make([]bool, n), results: make(chan lookup, n)}
}

// round yields the result for each server. Unless exhaustive is set, it leaves slow lookups to a later round if it has yielded any result.
// All rounds must use the same ctx, whose end also ends the lookups.
func (r *resolver) round(ctx context.Context, exhaustive bool) iter.Seq[lookup] {
	return func(yield func(lookup) bool) {
		yielded := false
		for n := range r.pending {
			i := n
			if r.lost != nil {
				i = (r.lost.index + 1 + n) % len(r.pending)
			}
			wait := time.Duration(0)
			if !r.pending[i] {
				r.start(ctx, i)
				wait = lookupHeadStart
			}
			for r.pending[i] {
				l, ok := r.receive(ctx, wait)
				if !ok {
					break
				}
				if yielded = true; !yield(l) {
					return
				}
			}
		}
		for slices.Contains(r.pending, true) && (exhaustive || !yielded) {
			l, ok := r.receive(ctx, never)
			if yielded = true; !ok || !yield(l) {
				return
			}
		}
	}
}

// receive returns the next result of any lookup. It reports false if none arrives in time.
func (r *resolver) receive(ctx context.Context, wait time.Duration) (l lookup, ok bool) {
	if len(r.results) > 0 {
		wait = never
	}
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case l = <-r.results:
		r.pending[l.index] = false
		return l, ctx.Err() == nil
	case <-timer.C:
	case <-ctx.Done():
	}
	return l, false
}

func (r *resolver) start(ctx context.Context, i int) {
	r.pending[i] = true
	server := r.opts.Servers[i]
	host, port, _ := net.SplitHostPort(server) // Options.complete has validated it
	if _, err := netip.ParseAddr(host); err == nil || host == "" || r.opts.LookupHost == nil {
		r.results <- lookup{index: i, targets: []target{{i, server, server}}}
		return
	}
	go func() {
		ctx, cancel := context.WithTimeout(ctx, max(attemptTimeout(r.opts.Timeout, len(r.opts.Servers)), minLookupTimeout))
		defer cancel()
		hosts, err := r.opts.LookupHost(ctx, host)
		if err == nil && len(hosts) == 0 {
			err = &net.DNSError{Err: "no addresses", Name: host, IsNotFound: true}
		}
		l := lookup{index: i, err: err}
		for _, h := range hosts {
			l.targets = append(l.targets, target{i, server, net.JoinHostPort(h, port)})
		}
		r.order(l.targets)
		r.results <- l
	}()
}

// order sorts the addresses of one name. IPv4 comes first, as in ZooKeeper's Java client, because a route for IPv6 is more often missing.
func (r *resolver) order(targets []target) {
	if !r.opts.KeepOrder {
		rand.Shuffle(len(targets), func(i, j int) { targets[i], targets[j] = targets[j], targets[i] })
	}
	rank := func(t target) int {
		switch {
		case r.lost != nil && t.address == r.lost.address:
			return 2
		case t.address[0] == '[':
			return 1
		}
		return 0
	}
	slices.SortStableFunc(targets, func(a, b target) int { return rank(a) - rank(b) })
}
