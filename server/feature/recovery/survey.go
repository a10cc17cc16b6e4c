package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/actors/security/dns"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/srvr"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// queryTimeout is how long a server may take to respond before it counts as lost.
const queryTimeout = 3 * time.Second

// The states of a server that has a leader. They match the modes that srvr reports.
const (
	leader   = "leader"
	follower = "follower"
	observer = "observer"
)

// AdminPorts specifies how to reach the admin ports of members. The membership does not list them, so all members are assumed to use
// the same port number.
type AdminPorts struct {
	HTTP   *http.Client // if nil, admin ports are not queried
	Scheme string       // http or https
	Port   string
}

// Survey queries all addresses concurrently and returns a state for each. If the responses list further members, it queries those too.
func Survey(ctx context.Context, calls *members.Calls, admin AdminPorts, addresses []Address) []State {
	states := queryAll(ctx, calls, admin, addresses)
	b := AddressBook{Addresses: slices.Clone(addresses)}
	for i := range states {
		if m, err := messages.ParseMembership(states[i].Members); err == nil && !states[i].hasLeader() {
			b.addMembers(m, true)
		}
	}
	further := slices.DeleteFunc(b.Addresses[len(addresses):], func(a Address) bool { return a.ID == calls.Self() })
	return append(states, queryAll(ctx, calls, admin, further)...)
}

func queryAll(ctx context.Context, calls *members.Calls, admin AdminPorts, addresses []Address) []State {
	states := make([]State, len(addresses))
	var all sync.WaitGroup
	for i, a := range addresses {
		sharedHost := slices.ContainsFunc(addresses, func(o Address) bool { return o.ID != a.ID && !o.Former && o.host() == a.host() })
		all.Go(func() { states[i] = query(ctx, calls, admin, a, sharedHost) })
	}
	all.Wait()
	return states
}

// query tries all ports of one address concurrently. The election port provides the complete state. The client and admin ports are
// fallbacks for when the election port is blocked by a firewall or requires credentials. They show only whether the server is running
// and serving. sharedHost specifies that another server has the same host.
func query(ctx context.Context, calls *members.Calls, admin AdminPorts, a Address, sharedHost bool) State {
	var others sync.WaitGroup
	defer others.Wait()
	ctx, cancel := dns.WithTimeout(ctx, queryTimeout)
	defer cancel()
	var byClient, byAdmin *State
	others.Go(func() { byClient = queryClientPort(ctx, a, sharedHost) })
	others.Go(func() { byAdmin = admin.query(ctx, a, sharedHost) })
	s, err := State{}, errors.New("no response from "+a.Client)
	if a.Election != "" {
		s, err = members.AskAt[State](ctx, calls, a.Election, stateCall, nil)
	}
	switch {
	case err == nil && s.State == Running:
		a.Client = a.Election
		return State{ID: s.ID, State: Running, partial: true, cause: "it is waiting to move to a new address", at: a}
	case err == nil:
		s.at = a
		return s
	case errors.Is(err, members.ErrNotJoined):
		return State{ID: a.ID, State: Looking, Abstains: true, at: a}
	}
	var refusing *State
	if a.Election != "" && !a.Former && sendSrvr(ctx, a.Election, probeTLS).answered { // it does not accept this side's credentials
		refusing = &State{ID: a.ID, State: Running, partial: true, at: Address{ID: a.ID, Client: a.Election}}
	}
	others.Wait()
	if found := cmp.Or(byClient, byAdmin, refusing); found != nil {
		if byAdmin != nil {
			found.ID = byAdmin.ID
		}
		if a.Election != "" {
			found.cause = members.Problem(err, queryTimeout)
		}
		return *found
	}
	return State{ID: a.ID, queryErr: err, at: a}
}

// answeredAt returns the address at which a server responded, or "" if it was not queried over the network.
func (s *State) answeredAt() string {
	if s.partial {
		return s.at.Client
	}
	return s.at.Election
}

// queryClientPort tries a client port with and without TLS. It returns nil if there is no answer, or if that may be another server's.
func queryClientPort(ctx context.Context, a Address, sharedHost bool) *State {
	if a.Client == "" {
		return nil
	}
	p := sendSrvr(ctx, a.Client, nil)
	if p.Conn != nil && parseSrvr(Address{}, p.reply) == nil {
		if secure := sendSrvr(ctx, a.Client, probeTLS); secure.answered {
			p = secure
		}
	}
	s := parseSrvr(a, p.reply)
	ambiguous := a.Former || (a.Guessed && (sharedHost || p.local))
	if s == nil && p.answered && !ambiguous {
		return &State{ID: a.ID, State: Running, partial: true, at: a}
	}
	return s
}

func parseSrvr(a Address, text string) *State {
	r := srvr.Parse(text)
	s := &State{ID: a.ID, State: Running, Last: r.Zxid, partial: true, at: a}
	switch mode := r.Mode; {
	case mode == leader:
		s.State, s.Leader = mode, a.ID
	case mode == follower, mode == observer, mode == "standalone" && !a.Guessed && !a.Former:
		s.State = mode
	case a.Guessed, mode == "standalone": // it may be the querying server itself, or an unrelated one
		return nil
	case mode == "" && !strings.Contains(text, "not currently serving"):
		return nil
	}
	return s
}

// query returns the state that a server reports in response to operator requests, or nil if no server identifies itself as the one at
// that address. Former addresses are not queried, because the HTTP client may send credentials and the address may have a new owner.
func (p AdminPorts) query(ctx context.Context, a Address, sharedHost bool) *State {
	if p.HTTP == nil || a.Former {
		return nil
	}
	var byClientPort *State
	var other sync.WaitGroup
	if a.Client != "" && !a.Guessed { // unlike srvr, this reveals the server's id
		other.Go(func() {
			if port, err := adminport.FindClientPort(ctx, adminport.Options{Servers: a.Client, HTTP: p.HTTP}); err == nil {
				byClientPort, _ = identify(ctx, port, a, a.Client)
			}
		})
	}
	byAdminPort := p.queryAdminPort(ctx, a, sharedHost)
	if byAdminPort == nil {
		byAdminPort = AdminPorts{HTTP: probeHTTP, Scheme: "https", Port: p.Port}.queryAdminPort(ctx, a, sharedHost)
	}
	other.Wait()
	return cmp.Or(byClientPort, byAdminPort)
}

func (p AdminPorts) queryAdminPort(ctx context.Context, a Address, sharedHost bool) *State {
	if a.ID == 0 { // the host is not known to be a member's, so a port that the operator has not named gets no credentials
		ctx = adminport.Anonymously(ctx)
	}
	at := net.JoinHostPort(a.host(), p.Port)
	port, err := adminport.Find(ctx, adminport.Options{Admin: fmt.Sprintf("%s://%s", p.Scheme, at), HTTP: p.HTTP})
	if err != nil {
		return nil
	}
	s, err := identify(ctx, port, a, at)
	if a.ID == 0 || sharedHost || !adminport.Denied(err) {
		return s
	}
	// The server hides its id, but its readiness is public. On this machine, a server that is not ready may be the survivor itself.
	s, err = queryReadiness(ctx, port, a, at)
	if err == nil || (statusOf(err) == http.StatusServiceUnavailable && !sendSrvr(ctx, at, nil).local) {
		return s
	}
	return nil
}

// statusOf returns the HTTP status of an error, or 0.
func statusOf(err error) int {
	if response, ok := errors.AsType[*adminport.Error](err); ok {
		return response.Status
	}
	return 0
}

// identify returns the state of the server behind a port, whose address is at. It returns nil if that is not the server that a describes.
func identify(ctx context.Context, port *adminport.Port, a Address, at string) (*State, error) {
	var identity struct {
		Self    messages.ServerID
		Clients []string
	}
	err := port.Get(ctx, "/members", nil, &identity)
	if err != nil || identity.Self == 0 || (identity.Self != a.ID && a.ID != 0 && !port.IsClientPort()) {
		return nil, err
	}
	// The admin port on a host may belong to another member, or to a server with the same id in another ensemble.
	if _, number, err := net.SplitHostPort(a.Client); err == nil && !a.Guessed && !port.IsClientPort() &&
		!slices.ContainsFunc(identity.Clients, func(c string) bool { return strings.HasSuffix(c, ":"+number) }) {
		return nil, nil
	}
	s, _ := queryReadiness(ctx, port, a, at) // it is running in any case
	s.ID = identity.Self
	return s, nil
}

// queryReadiness returns the state of a running server, and why it is not ready.
func queryReadiness(ctx context.Context, port *adminport.Port, a Address, at string) (*State, error) {
	a.Client = at
	s := &State{ID: a.ID, State: Running, partial: true, at: a}
	ready, err := port.Do(ctx, http.MethodGet, "/readyz", nil, nil)
	if err == nil {
		_ = ready.Body.Close()
		s.State = "ready"
	}
	return s, err
}
