package members

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/security/dns"
	"github.com/troupekeeper/troupe/cluster/call"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
)

// ErrUnknownCall means that a member has no handler for a call, as during a rolling upgrade that adds the call.
var ErrUnknownCall = errors.New("its release does not support this request")

// ErrNotJoined means that a server cannot handle a call because it is still waiting to join or bootstrap an ensemble.
var ErrNotJoined = errors.New("it has not joined an ensemble yet")

// Request is an incoming call.
type Request struct {
	From      messages.ServerID // unverified if any server may make the call
	Remote    string            // the caller's address as host:port; empty if this server calls itself
	Arguments []byte            // JSON, or empty
	Body      io.Reader         // the caller's data; reading fails if the caller cancels

	verify func(context.Context) error // checks that the caller is a current member; nil if that is already known
}

// Read decodes the arguments into a value.
func (r *Request) Read(arguments any) error {
	if err := json.Unmarshal(r.Arguments, arguments); err != nil {
		return fmt.Errorf("decode the arguments of a call from server %d: %w", r.From, err)
	}
	return nil
}

// Handler handles a call. The response is streamed to the caller as it is written. An error reaches the caller as its text and its
// errcode.Code, after the data already written. The context is canceled when the caller cancels or the server stops.
type Handler func(ctx context.Context, r *Request, answer io.Writer) error

// Options identifies this server and the other members.
type Options struct {
	Self messages.ServerID // 0 if standalone
	// Members returns the current membership. It is nil on a standalone server.
	Members func() messages.Membership
	// Former returns the other servers that are known to have been members. It may be nil.
	Former func() []messages.Member
	// Authenticated specifies that the network accepts only links that quorum TLS or SASL has authenticated, so no dial-back is needed.
	Authenticated bool
	// Refused is called for each call that is refused because the caller is not a verified member. It may be nil.
	Refused func(name, remote string, reason error)
}

// Calls makes and handles the calls of one server. It is safe for concurrent use.
type Calls struct {
	o        Options
	root     *actor.RootContext
	actor    atomic.Pointer[actor.PID]
	names    atomic.Pointer[dns.Cache]
	ctx      context.Context //nolint:containedctx // it bounds the handlers by the server's lifetime
	stop     context.CancelFunc
	mu       sync.RWMutex
	handlers map[string]Handler
	claims   sync.Map // the keys are the claims of outgoing calls that have not been confirmed yet
}

// New creates the Calls of a server. Until Connect is called, the server can only call itself.
func New(o Options) *Calls {
	c := &Calls{o: o, handlers: map[string]Handler{}}
	c.ctx, c.stop = context.WithCancel(context.Background())
	c.Handle(confirmCall, c.confirm)
	return c
}

// Connect sets the actor that exchanges calls with other members. This must be the actor from package call, configured to pass incoming
// calls to Calls.Accept.
func (c *Calls) Connect(root *actor.RootContext, pid *actor.PID) {
	c.root = root
	c.actor.Store(pid)
}

// Close cancels all calls that this server is handling.
func (c *Calls) Close() { c.stop() }

// Handle registers the handler for the named call. Only current members may make the call, unless the table audiences lists it.
func (c *Calls) Handle(name string, h Handler) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.handlers[name] != nil {
		panic("duplicate handler for the call " + name)
	}
	c.handlers[name] = h
}

// Names returns the names of the registered calls in ascending order.
func (c *Calls) Names() []string {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return slices.Sorted(maps.Keys(c.handlers))
}

// handle runs the handler of a call if the caller is allowed to make it. The caller is nil if this server calls itself. A panic is
// returned to the caller as an error and does not stop the server.
func (c *Calls) handle(ctx context.Context, m *messages.Call, caller *call.Voice, body io.Reader, answer io.Writer) (err error) {
	name := m.Name
	c.mu.RLock()
	h := c.handlers[name]
	c.mu.RUnlock()
	if h == nil && c.o.Self == 0 && c.actor.Load() != nil { // a standalone server receives no calls from others
		return errcode.NotJoined.Mark(ErrNotJoined)
	}
	if h == nil {
		return errcode.UnknownCall.Mark(fmt.Errorf("no handler for calls of the name %q", name))
	}
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("the handler of the call %s panicked, which is a bug: %v\n%s", name, reason, debug.Stack())
		}
	}()
	r := &Request{From: c.o.Self, Arguments: m.Arguments, Body: body}
	if caller != nil {
		if err := c.admit(ctx, *caller, m); err != nil {
			return err
		}
		r.From, r.Remote = caller.Peer().From, caller.Remote()
		if audiences[name] != currentMembers {
			r.verify = func(ctx context.Context) error { return c.verify(ctx, caller.Peer(), currentMembers, m) }
		}
	}
	return h(ctx, r, answer)
}

// Self returns this server's id, or 0 if it is standalone.
func (c *Calls) Self() messages.ServerID { return c.o.Self }

// IDs returns the ids of the current members and of this server, which may not be a member, in ascending order. A standalone server has
// the id 0.
func (c *Calls) IDs() (ids []messages.ServerID) {
	for _, m := range c.Members().Members {
		ids = append(ids, m.ID)
	}
	if !slices.Contains(ids, c.o.Self) {
		ids = append(ids, c.o.Self)
		slices.Sort(ids)
	}
	return ids
}

// Members returns the membership as this server knows it.
func (c *Calls) Members() messages.Membership {
	if c.o.Members == nil {
		return messages.Membership{}
	}
	return c.o.Members()
}

// Call calls a member, which may be this server. It encodes the arguments as JSON and sends the entire body; both may be nil. The
// caller must close the response. If the member's response is missing or incomplete, reading it fails with an error that names the
// member. The call is canceled when ctx is done.
func (c *Calls) Call(ctx context.Context, to messages.ServerID, name string, arguments any, body io.Reader) (io.ReadCloser, error) {
	m, known := c.Members().Member(to)
	if to != c.o.Self && !known {
		return nil, fmt.Errorf("server %d is not a member", to)
	}
	return c.call(ctx, to, addressOf(m), name, arguments, body)
}

// CallAt calls the server at an election address (host:port).
func (c *Calls) CallAt(ctx context.Context, address, name string, arguments any, body io.Reader) (io.ReadCloser, error) {
	return c.call(ctx, 0, address, name, arguments, body)
}

func (c *Calls) call(
	ctx context.Context, to messages.ServerID, address, name string, arguments any, body io.Reader,
) (io.ReadCloser, error) {
	m := &messages.Call{Name: name}
	if arguments != nil {
		text, err := json.Marshal(arguments)
		if err != nil {
			return nil, fmt.Errorf("encode the arguments of the call %s: %w", name, err)
		}
		m.Arguments = text
	}
	if to == c.o.Self && address == addressOf(c.self()) {
		return c.callSelf(ctx, m, body), nil
	}
	s, err := c.dial(ctx, link.Destination{ID: to, Address: address}, m, body)
	if err != nil {
		return nil, err
	}
	return s, nil
}

// dial makes a call over the network.
func (c *Calls) dial(ctx context.Context, to link.Destination, m *messages.Call, body io.Reader) (*stream, error) {
	peer := fmt.Sprintf("server %d", to.ID)
	if to.ID == 0 && to.Address != "" {
		peer = "the server at " + to.Address
	}
	pid := c.actor.Load()
	if pid == nil {
		return nil, fmt.Errorf("cannot call %s yet: this server is still starting", peer)
	}
	if err := c.awaitName(ctx, to.Address); err != nil {
		return nil, fmt.Errorf("%s: %w", peer, err)
	}
	s := newStream(ctx, peer)
	s.called = true
	c.root.Send(pid, call.Dial{To: to, Call: m, Party: s, Nonce: c.announce(s.ctx, to.ID, m)})
	go s.send(body)
	return s, nil
}

// addressOf returns a member's election addresses, combined into one address to dial.
func addressOf(m messages.Member) string { return link.JoinAddresses(electionAddresses(m)) }

// electionAddresses returns a member's election addresses, which also accept calls.
func electionAddresses(m messages.Member) (all []string) {
	for _, a := range m.Addresses {
		all = append(all, net.JoinHostPort(a.Host, strconv.Itoa(a.ElectionPort)))
	}
	return all
}

func (c *Calls) self() messages.Member {
	m, _ := c.Members().Member(c.o.Self)
	return m
}

// callSelf runs a handler of this server.
func (c *Calls) callSelf(ctx context.Context, m *messages.Call, body io.Reader) io.ReadCloser {
	if body == nil {
		body = strings.NewReader("")
	}
	ctx, cancel := context.WithCancel(ctx)
	r, w := io.Pipe()
	go func() {
		defer cancel()
		w.CloseWithError(c.handle(ctx, m, nil, body, w))
	}()
	return &localResponse{r, cancel}
}

// localResponse cancels its handler when it is closed.
type localResponse struct {
	*io.PipeReader
	cancel context.CancelFunc
}

func (a *localResponse) Close() error {
	a.cancel()
	return a.PipeReader.Close()
}

// Accept handles an incoming call from another server. It is invoked by the actor from package call.
func (c *Calls) Accept(from messages.ServerID, m *messages.Call) call.Party {
	s := newStream(c.ctx, fmt.Sprintf("server %d", from))
	go func() {
		select {
		case <-s.begun:
			s.finish(c.handle(s.ctx, m, &s.voice, s, s))
		case <-s.ctx.Done():
		}
	}()
	return s
}

// Ask calls a member and decodes the response as one JSON document.
func Ask[T any](ctx context.Context, c *Calls, to messages.ServerID, name string, arguments any) (answer T, err error) {
	r, err := c.Call(ctx, to, name, arguments, nil)
	if err != nil {
		return answer, err
	}
	return ReadJSON[T](r, maxJSON)
}

// AskAt is like Ask for the server at an election address (host:port).
func AskAt[T any](ctx context.Context, c *Calls, address, name string, arguments any) (answer T, err error) {
	r, err := c.CallAt(ctx, address, name, arguments, nil)
	if err != nil {
		return answer, err
	}
	return ReadJSON[T](r, maxJSON)
}

// ReadJSON decodes a response of at most maxBytes, and closes it.
func ReadJSON[T any](r io.ReadCloser, maxBytes int64) (answer T, err error) {
	defer r.Close()
	text, err := io.ReadAll(io.LimitReader(r, maxBytes))
	if err == nil {
		err = json.Unmarshal(text, &answer)
	}
	return answer, err
}

// maxJSON is the size limit of a response that Ask decodes, in bytes.
const maxJSON = 64 << 20

// Answer is one member's response or error.
type Answer[T any] struct {
	ID    messages.ServerID
	Value T
	Err   error
}

// AskAll calls all servers in IDs concurrently. The result has an entry for each, including those that did not respond before ctx was
// done.
func AskAll[T any](ctx context.Context, c *Calls, name string, arguments any) []Answer[T] {
	ids := c.IDs()
	answers := make([]Answer[T], len(ids))
	var all sync.WaitGroup
	for i, id := range ids {
		all.Go(func() {
			answers[i].ID = id
			answers[i].Value, answers[i].Err = Ask[T](ctx, c, id, name, arguments)
		})
	}
	all.Wait()
	return answers
}
