package members

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/cluster/call"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
)

// ErrEarlierRelease tells that a member runs a release that knows no calls, or not this one.
var ErrEarlierRelease = errors.New("it runs an earlier release, which can't answer this")

// ErrNotJoined reports that a server cannot answer a call because it is still waiting to join or bootstrap an ensemble.
var ErrNotJoined = errors.New("it has not joined an ensemble yet")

// Request is one call, as its handler sees it.
type Request struct {
	From      messages.ServerID
	Arguments []byte    // JSON, or nothing
	Body      io.Reader // what the caller sends; it ends with an error if the caller gives up
}

// Read puts the arguments into a value.
func (r *Request) Read(arguments any) error {
	if err := json.Unmarshal(r.Arguments, arguments); err != nil {
		return fmt.Errorf("arguments of a call from server %d: %w", r.From, err)
	}
	return nil
}

// Handler answers calls: it writes the answer, which the caller gets as it is written. An error reaches the caller as text, behind what
// was written. The context ends when the caller gives up, and with the server.
type Handler func(ctx context.Context, r *Request, answer io.Writer) error

// Options say who this server is and where the others are.
type Options struct {
	Self messages.ServerID // 0: it runs alone
	// Members are those in effect; nil if it runs alone.
	Members func() messages.Membership
}

// Calls are those of one server, in both directions. Any goroutine may use it.
type Calls struct {
	o        Options
	root     *actor.RootContext
	actor    atomic.Pointer[actor.PID]
	ctx      context.Context //nolint:containedctx // it is the life of the server, for the handlers
	stop     context.CancelFunc
	mu       sync.RWMutex
	handlers map[string]Handler
}

// New makes the calls of a server. Until Connect there are only those to itself.
func New(o Options) *Calls {
	c := &Calls{o: o, handlers: map[string]Handler{}}
	c.ctx, c.stop = context.WithCancel(context.Background())
	return c
}

// Connect tells of the actor that carries calls to other members and brings theirs, which is that of package call with Accept.
func (c *Calls) Connect(root *actor.RootContext, pid *actor.PID) {
	c.root = root
	c.actor.Store(pid)
}

// Close ends all calls that this server answers.
func (c *Calls) Close() { c.stop() }

// Handle lets a handler answer the calls of a name.
func (c *Calls) Handle(name string, h Handler) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.handlers[name] != nil {
		panic("two handlers for calls of the name " + name)
	}
	c.handlers[name] = h
}

// handle runs the handler of a call. If it panics the caller hears that, and the server goes on.
func (c *Calls) handle(ctx context.Context, name string, r *Request, answer io.Writer) (err error) {
	c.mu.RLock()
	h := c.handlers[name]
	c.mu.RUnlock()
	if h == nil && c.o.Self == 0 && c.actor.Load() != nil { // a standalone server takes no calls from others
		return ErrNotJoined
	}
	if h == nil {
		return fmt.Errorf("%s%q", noHandler, name)
	}
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("the handler of the call %s has failed, which is a bug: %v\n%s", name, reason, debug.Stack())
		}
	}()
	return h(ctx, r, answer)
}

// noHandler begins what a member answers that knows calls, but not this one.
const noHandler = "no handler for calls of the name "

// Self is this server's id, 0 if it runs alone.
func (c *Calls) Self() messages.ServerID { return c.o.Self }

// IDs are the members in effect, rising, and this server, which may not be one of them. A server that runs alone is 0.
func (c *Calls) IDs() (ids []messages.ServerID) {
	for _, m := range c.members().Members {
		ids = append(ids, m.ID)
	}
	if !slices.Contains(ids, c.o.Self) {
		ids = append(ids, c.o.Self)
		slices.Sort(ids)
	}
	return ids
}

func (c *Calls) members() messages.Membership {
	if c.o.Members == nil {
		return messages.Membership{}
	}
	return c.o.Members()
}

// Call asks a member, which may be this server. arguments become JSON, nil: none. body is read to its end and sent; nil: there is none.
// The answer must be closed. Reading it fails if the member could not answer, or not wholly; errors name the member. When ctx ends the
// call does.
func (c *Calls) Call(ctx context.Context, to messages.ServerID, name string, arguments any, body io.Reader) (io.ReadCloser, error) {
	m, known := c.members().Member(to)
	if to != c.o.Self && !known {
		return nil, fmt.Errorf("server %d is not a member", to)
	}
	return c.call(ctx, to, addressOf(m), name, arguments, body)
}

// CallAt asks whoever listens for elections at an address, host:port.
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
			return nil, fmt.Errorf("arguments of the call %s: %w", name, err)
		}
		m.Arguments = text
	}
	who := fmt.Sprintf("server %d", to)
	if to == 0 && address != "" {
		who = "the server at " + address
	}
	if to == c.o.Self && address == addressOf(c.self()) {
		return c.callSelf(ctx, m, body), nil
	}
	pid := c.actor.Load()
	if pid == nil {
		return nil, fmt.Errorf("%s can't be asked yet: this server is starting", who)
	}
	s := newStream(ctx, who)
	s.called = true
	c.root.Send(pid, call.Dial{To: link.Destination{ID: to, Address: address}, Call: m, Party: s})
	go s.send(body)
	return s, nil
}

// addressOf is where a member listens for elections, and for calls.
func addressOf(m messages.Member) string {
	var all []string
	for _, a := range m.Addresses {
		all = append(all, net.JoinHostPort(a.Host, strconv.Itoa(a.ElectionPort)))
	}
	return link.JoinAddresses(all)
}

func (c *Calls) self() messages.Member {
	m, _ := c.members().Member(c.o.Self)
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
		w.CloseWithError(c.handle(ctx, m.Name, &Request{From: c.o.Self, Arguments: m.Arguments, Body: body}, w))
	}()
	return &ownAnswer{r, cancel}
}

// ownAnswer ends its handler when it is closed.
type ownAnswer struct {
	*io.PipeReader
	cancel context.CancelFunc
}

func (a *ownAnswer) Close() error {
	a.cancel()
	return a.PipeReader.Close()
}

// Accept answers a call of another member. It is for the actor of package call.
func (c *Calls) Accept(from messages.ServerID, m *messages.Call) call.Party {
	s := newStream(c.ctx, fmt.Sprintf("server %d", from))
	go func() { s.finish(c.handle(s.ctx, m.Name, &Request{From: from, Arguments: m.Arguments, Body: s}, s)) }()
	return s
}

// Ask calls a member for one JSON document.
func Ask[T any](ctx context.Context, c *Calls, to messages.ServerID, name string, arguments any) (answer T, err error) {
	r, err := c.Call(ctx, to, name, arguments, nil)
	if err != nil {
		return answer, err
	}
	return readJSON[T](r)
}

// AskAt is Ask for the server that listens for elections at an address, host:port.
func AskAt[T any](ctx context.Context, c *Calls, address, name string, arguments any) (answer T, err error) {
	r, err := c.CallAt(ctx, address, name, arguments, nil)
	if err != nil {
		return answer, err
	}
	return readJSON[T](r)
}

func readJSON[T any](r io.ReadCloser) (answer T, err error) {
	defer r.Close()
	text, err := io.ReadAll(io.LimitReader(r, mostJSON))
	if err == nil {
		err = json.Unmarshal(text, &answer)
	}
	return answer, err
}

// mostJSON is the longest document that Ask takes, in bytes.
const mostJSON = 64 << 20

// Answer is what one member has said, or why it hasn't.
type Answer[T any] struct {
	ID    messages.ServerID
	Value T
	Err   error
}

// AskAll asks all members at once, by IDs. Each one is in the result, also who doesn't answer before ctx ends.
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
