package join

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/security/dns"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/members"
)

// Candidate is a server that is looking for its ensemble.
type Candidate struct {
	Process  uint64
	Calls    *members.Calls
	Hosts    []string        // host or host:port
	Line     messages.Member // this server's membership entry; ID 0 accepts any id
	Standing Standing
	Pod      int // its StatefulSet ordinal, which decides whether it may bootstrap an ensemble; -1 if none
	Log      zerolog.Logger

	Observer bool   // it never becomes a voter
	Seed     string // see Bootstrap.Seed
	// BootstrapExpect is the number of founding voters, or 0 if not set. If it is 0 and a member admits this server, Find copies the value
	// from that member's response.
	BootstrapExpect int
	Clock           engine.Clock // nil means the real clock
	// Token is the join token. This server joins, or bootstraps with, only servers that have the same token or, if it is empty, no token.
	Token string

	mu         sync.Mutex
	bootstrap  Bootstrap
	move       *Move // replaces bootstrap if this server is a member that has moved
	waits      string
	overhearAt int64 // see watchedTransport
	waitLog    Calm
	responded  sync.Map // the keys are the addresses that have responded as election ports
}

const (
	// roundInterval is the time between two rounds of queries.
	roundInterval = 200 * time.Millisecond
	// queryTimeout is how long one server may take to respond.
	queryTimeout = time.Second

	defaultElectionPort = "3888"
	defaultClientPort   = "2181"
)

// Listen lets other servers query this one. Call it before Find.
func (c *Candidate) Listen() {
	if c.Clock == nil {
		c.Clock = engine.RealClock()
	}
	c.bootstrap = Bootstrap{
		Process: c.Process, Hosts: c.Hosts, Line: c.Line, Standing: c.Standing, Seed: c.Seed, Observer: c.Observer,
		Expect: c.BootstrapExpect, Pod: c.Pod, ips: machineIPs(),
	}
	handleLook(c.Calls, newGate(c.Token, c.Log), func(by Presence) (own Presence) {
		c.decide(func(b *Bootstrap, now int64) { own = b.Asked(by, now) })
		return own
	})
}

// decide gives f exclusive access to the bootstrap state.
func (c *Candidate) decide(f func(b *Bootstrap, now int64)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f(&c.bootstrap, engine.MonoMs(c.Clock))
}

// Waits returns what Find is waiting for, or "" before its first round. It is safe for concurrent use.
func (c *Candidate) Waits() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.waits
}

// Find returns the ensemble that has admitted this server, or a new one of which it is a founder. Only a new membership has version 0.
func (c *Candidate) Find(ctx context.Context) (id messages.ServerID, m messages.Membership, err error) {
	for {
		round := c.runRound(ctx)
		var d Decision
		c.decide(func(b *Bootstrap, now int64) { d = b.Step(round, now) })
		switch {
		case ctx.Err() != nil: // the round is incomplete
			return 0, m, fmt.Errorf("no ensemble was found: %s: %w", c.Waits(), ctx.Err())
		case d.ID != 0:
			c.Log.Info().Uint8("id", uint8(d.ID)).Str("members", d.Members.Lines()).Msg("bootstrapping a new ensemble")
			return d.ID, d.Members, nil
		case d.Fails != "":
			return 0, m, errors.New(d.Fails)
		case d.Enter != "":
			id, m, err = c.enter(ctx, c.bootstrap.Request(), d.Enter, at(round, d.Enter).Challenge)
			var p problem
			if err == nil || errors.As(err, &p) && p.final {
				return id, m, err
			}
			d.Waits = "an ensemble exists, but cannot admit this server yet: " + err.Error()
		}
		c.decide(func(*Bootstrap, int64) { c.waits = d.Waits })
		c.waitLog.Say(&c.Log, engine.MonoMs(c.Clock), "waiting to join an ensemble: "+d.Waits)
		c.pause(ctx)
	}
}

func (c *Candidate) pause(ctx context.Context) {
	over := make(chan struct{})
	defer c.Clock.After(roundInterval, func() { close(over) }).Stop()
	select {
	case <-over:
	case <-ctx.Done():
	}
}

// enter asks a member to admit this server. The challenge is from that member's presence.
func (c *Candidate) enter(ctx context.Context, r Request, address, challenge string,
) (id messages.ServerID, m messages.Membership, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	t := token(c.Token)
	request := sealedRequest{r, t.seal(kindRequest, challenge, r)}
	response, err := ask[sealedAnswer](ctx, c.Calls, address, callEnter, request)
	a, mismatch := unseal(t, kindAnswer, request.Seal.replyChallenge(), response.Answer, response.Seal)
	switch {
	case err != nil:
		return 0, m, err
	case mismatch != "":
		return 0, m, retryablef("%s %s", address, mismatch)
	case a.Problem != "":
		return a.ID, m, a.err()
	}
	if m, err = messages.ParseMembership(a.Members); err == nil && m.Version == 0 {
		return 0, m, retryablef("the leader has not committed its first membership yet")
	}
	c.BootstrapExpect = cmp.Or(c.BootstrapExpect, a.BootstrapExpect)
	return a.ID, m, err
}

// runRound queries every address of every host, and the other servers that this one has learned of.
func (c *Candidate) runRound(ctx context.Context) []Sighting {
	var addresses []string
	c.decide(func(b *Bootstrap, _ int64) {
		if addresses = b.Addresses(); c.move != nil {
			addresses = c.move.addresses()
		}
	})
	results := make([][]Sighting, len(c.Hosts)+len(addresses))
	var all sync.WaitGroup
	for i, host := range c.Hosts {
		all.Go(func() { results[i] = c.queryHost(ctx, host) })
	}
	for i, address := range addresses {
		all.Go(func() { results[len(c.Hosts)+i] = []Sighting{c.query(ctx, address)} })
	}
	all.Wait()
	return slices.Concat(results...)
}

func (c *Candidate) presence() (p Presence) {
	c.decide(func(b *Bootstrap, _ int64) {
		if p = b.Presence(); c.move != nil {
			p = c.move.presence()
		}
	})
	return p
}

// query exchanges presences with the server at an election address.
func (c *Candidate) query(ctx context.Context, address string) Sighting {
	return exchange(ctx, c.Calls, token(c.Token), c.presence(), address)
}

// exchange sends a presence to the server at an election address, and returns the verified response.
func exchange(ctx context.Context, calls *members.Calls, t token, own Presence, address string) Sighting {
	ctx, cancel := dns.WithTimeout(ctx, queryTimeout)
	defer cancel()
	challenge := rand.Text()
	response, err := ask[sealedPresence](ctx, calls, address, callLook, sealedPresence{own, t.seal(kindQuery, challenge, own)})
	p, mismatch := unseal(t, kindPresence, challenge, response.Presence, response.Seal)
	switch {
	case err != nil:
		return Sighting{Address: address, Problem: address + ":" + lastPart(err), closed: errors.Is(err, errcode.PortClosed)}
	case mismatch != "":
		return Sighting{Address: address, Problem: address + " " + mismatch, wrongToken: true, claimedMembers: response.Members}
	}
	return Sighting{Address: address, Presence: p}
}

// queryHost queries all addresses of one host.
func (c *Candidate) queryHost(ctx context.Context, host string) []Sighting {
	ctx, cancel := dns.WithTimeout(ctx, 3*queryTimeout)
	defer cancel()
	name, port, err := net.SplitHostPort(host)
	if err != nil {
		name, port = strings.Trim(host, "[]"), ""
	}
	// A name that no longer exists counts as unresolved despite its last known addresses, because its pod may have been removed.
	found, failure := c.Calls.Lookup(ctx, name), new(net.DNSError)
	if absent := errors.As(found.Err, &failure) && failure.IsNotFound; absent || len(found.Values) == 0 {
		return []Sighting{{Host: host, Problem: found.Err.Error(), Unresolved: absent}}
	}
	addresses, own := found.Values, c.Calls.Lookup(ctx, c.Line.Addresses[0].Host).Values
	list := make([]Sighting, len(addresses))
	var all sync.WaitGroup
	for i, address := range addresses {
		all.Go(func() {
			here := slices.Contains(own, address) || address == "::1" && slices.Contains(own, "127.0.0.1")
			list[i] = c.queryPort(ctx, address, port, here)
			list[i].Host = host
		})
	}
	all.Wait()
	markOwners(list, func(name string) []string { return c.Calls.Lookup(ctx, name).Values })
	return list
}

// queryPort queries a port that may be an election port or a client port. Without a port, it tries the default ports.
func (c *Candidate) queryPort(ctx context.Context, host, port string, here bool) Sighting {
	address, clients := net.JoinHostPort(host, port), net.JoinHostPort(host, port)
	if port == "" {
		address, clients = net.JoinHostPort(host, defaultElectionPort), net.JoinHostPort(host, defaultClientPort)
	}
	isOwn := func(address string) bool {
		_, text, _ := net.SplitHostPort(address)
		n, _ := strconv.Atoi(text)
		return here && (n == c.Line.ClientPort || n == c.Line.SecurePort || n == c.Line.Addresses[0].ElectionPort)
	}
	own := Sighting{Address: address, Presence: c.presence()}
	if isOwn(address) {
		return own
	}
	s := c.query(ctx, address)
	_, responded := c.responded.Load(address)
	switch {
	case s.Problem == "" || s.wrongToken:
		c.responded.Store(address, true)
		return s
	case isOwn(clients):
		return own
	case clients == address && (s.closed || responded || port == strconv.Itoa(c.Line.Addresses[0].ElectionPort)):
		// This may be the election port of a server that is starting. A client's handshake would make it log a wrong sslQuorum setting.
		return s
	}
	return c.queryAsClient(ctx, clients, s)
}

// lastPart returns the root cause of an error: the text after the last colon.
func lastPart(err error) string {
	text := err.Error()
	return text[strings.LastIndexByte(text, ':')+1:]
}

// queryAsClient reads the membership through a client port. The silent argument is the result of the failed query of the election port.
func (c *Candidate) queryAsClient(ctx context.Context, address string, silent Sighting) Sighting {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	session, err := client.Connect(ctx, client.Options{Servers: []string{address}, Timeout: 4 * queryTimeout})
	if err != nil {
		return silent
	}
	defer session.Close() //nolint:errcheck // if Close fails, the session expires anyway
	text, _, err := session.Config(ctx, false)
	if err != nil {
		return Sighting{Address: silent.Address, Problem: err.Error()}
	}
	m, err := messages.ParseMembership(string(text))
	if err != nil {
		const remedy = "is standalone: restart it with --join and its own host name, and start all servers with --bootstrap-expect set to the " +
			"total number of voters; its data is kept"
		return Sighting{Address: silent.Address, Final: true, Problem: remedy}
	}
	for _, o := range m.Members {
		if len(o.Addresses) == 0 || o.Addresses[0].ElectionPort == 0 {
			continue
		}
		s := c.query(ctx, electionAddress(o))
		if s.wrongToken || isMember(s) {
			return s
		}
	}
	return Sighting{Address: silent.Address, Problem: "it is a member of an ensemble, but none of that ensemble's election ports responds"}
}
