package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/connect/adminport"
	"github.com/troupekeeper/troupe/server/members"
)

// askTimeout is how long a server may take to answer before it counts as lost.
const askTimeout = 3 * time.Second

// The states of a server that has a leader, which are also the modes of srvr.
const (
	leader   = "leader"
	follower = "follower"
	observer = "observer"
)

// AdminPorts specify how the admin ports of members are asked. The membership does not list them, so all are assumed to have one number.
type AdminPorts struct {
	HTTP   *http.Client // nil: they are not asked
	Scheme string       // http or https
	Port   string
}

// Survey asks at all addresses concurrently, and returns a state for each. If the answers name further members, it asks those too.
func Survey(ctx context.Context, calls *members.Calls, admin AdminPorts, addresses []Address) []State {
	states := askAll(ctx, calls, admin, addresses)
	b := AddressBook{Addresses: slices.Clone(addresses)}
	for i := range states {
		if m, err := messages.ParseMembership(states[i].Members); err == nil && !states[i].hasLeader() {
			b.addMembers(m, true)
		}
	}
	further := slices.DeleteFunc(b.Addresses[len(addresses):], func(a Address) bool { return a.ID == calls.Self() })
	return append(states, askAll(ctx, calls, admin, further)...)
}

func askAll(ctx context.Context, calls *members.Calls, admin AdminPorts, addresses []Address) []State {
	states := make([]State, len(addresses))
	var all sync.WaitGroup
	for i, a := range addresses {
		all.Go(func() { states[i] = ask(ctx, calls, admin, a) })
	}
	all.Wait()
	return states
}

// ask tries all ports of one address concurrently. The election port gives the complete state. The others answer when that one is
// filtered or requires credentials, and show only whether the server runs and serves.
func ask(ctx context.Context, calls *members.Calls, admin AdminPorts, a Address) State {
	var others sync.WaitGroup
	defer others.Wait()
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	var byClient, byAdmin *State
	others.Go(func() { byClient = askClientPort(ctx, a) })
	others.Go(func() { byAdmin = admin.ask(ctx, a) })
	s, err := State{}, errors.New("no answer at "+a.Client)
	if a.Election != "" {
		s, err = members.AskAt[State](ctx, calls, a.Election, stateCall, nil)
	}
	switch {
	case err == nil:
		s.at = a
		return s
	case errors.Is(err, members.ErrNotJoined):
		return State{ID: a.ID, State: Looking, Abstains: true, at: a}
	}
	others.Wait()
	earlier := errors.Is(err, members.ErrEarlierRelease)
	if found := cmp.Or(byClient, byAdmin); found != nil && (found.hasLeader() || !earlier) {
		return *found
	}
	return State{ID: a.ID, answerErr: err, earlier: earlier, at: a}
}

// answeredAt returns the address at which a server answered; "" if it was not asked over the network.
func (s *State) answeredAt() string {
	if s.partial {
		return s.at.Client
	}
	return s.at.Election
}

// askClientPort sends srvr, which every release answers regardless of the whitelist. It returns nil without a conclusive answer.
func askClientPort(ctx context.Context, a Address) *State {
	if a.Client == "" {
		return nil
	}
	text, _ := client.FourLetterWord(ctx, a.Client, "srvr") // a failure leaves no text
	return parseSrvr(a, text)
}

func parseSrvr(a Address, text string) *State {
	s := &State{ID: a.ID, State: Running, partial: true, at: a}
	mode := ""
	for line := range strings.Lines(text) {
		switch name, value, _ := strings.Cut(strings.TrimSpace(line), ": "); name {
		case "Mode":
			mode = value
		case "Zxid":
			last, _ := strconv.ParseUint(value, 0, 64)
			s.Last = messages.Zxid(last)
		}
	}
	switch {
	case mode == leader:
		s.State, s.Leader = mode, a.ID
	case mode == follower, mode == observer, mode == "standalone" && !a.Guessed && !a.Former:
		s.State = mode
	case a.Guessed, mode == "standalone": // it may be the asking server itself, or an unrelated one
		return nil
	case mode == "" && !strings.Contains(text, "not currently serving"):
		return nil
	}
	return s
}

// ask returns nil unless the admin port on the host of a current member identifies itself as that member's. Former addresses are not
// asked, because the client may hold credentials and the address may have a new owner.
func (p AdminPorts) ask(ctx context.Context, a Address) *State {
	if p.HTTP == nil || a.Former || a.ID == 0 {
		return nil
	}
	at := net.JoinHostPort(a.host(), p.Port)
	port, err := adminport.Find(ctx, adminport.Options{Admin: fmt.Sprintf("%s://%s", p.Scheme, at), HTTP: p.HTTP})
	var who struct {
		Self    messages.ServerID
		Clients []string
	}
	if err != nil || port.Get(ctx, "/members", nil, &who) != nil || who.Self != a.ID {
		return nil
	}
	if _, number, err := net.SplitHostPort(a.Client); err == nil && !a.Guessed &&
		!slices.ContainsFunc(who.Clients, func(c string) bool { return strings.HasSuffix(c, ":"+number) }) {
		return nil // a server with the same id in another ensemble
	}
	a.Client = at
	s := &State{ID: a.ID, State: Running, partial: true, at: a}
	if ready, err := port.Do(ctx, http.MethodGet, "/readyz", nil, nil); err == nil {
		_ = ready.Body.Close()
		s.State = "ready"
	}
	return s
}
