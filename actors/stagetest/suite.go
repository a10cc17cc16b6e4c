package stagetest

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
)

// check is one part of the suite.
type check struct {
	name string
	what string // the property, as a sentence
	run  func(c *checked) error
}

var checks = []check{
	{"order", "Each session's requests are forwarded exactly once, in order.", (*checked).order},
	{"interleaving", "The same holds for every order in which messages are handled.", (*checked).interleaving},
	{"batching", "Items that arrive one by one are handled like items that arrive in a batch.", (*checked).batching},
	{"close", "A client that closes its session gets the reply before its connection closes.", (*checked).closeSessions},
	{"input", "No request, however unusual, makes the stage fail.", (*checked).input},
	{"data", "The stage does not modify the data that it receives.", (*checked).data},
	{"backpressure", "A flood of requests gets through, and the stage never holds more than custom.MostHeld items.", (*checked).backpressure},
	{"restart", "The stage keeps working after the pipeline is rebuilt.", (*checked).restart},
	{"shutdown", "The server can stop whether or not the stage is holding items.", (*checked).shutdown},
	{"leader-transfer", "The stage keeps working, and misses no commit, when leadership is transferred.", (*checked).leaderTransfer},
	{"leader-kill", "The stage keeps working, and misses no commit, when the leader crashes.", (*checked).leaderKill},
	{"leader-partition", "The stage keeps working, and misses no commit, when the leader is partitioned.", (*checked).leaderPartition},
	{"rule", "A write that the stage rejects under one leader is rejected under every leader.", (*checked).rule},
	{"forms", "A read or write that the stage rejects for a node is rejected in every form of request.", (*checked).forms},
}

// checkTimeout is the real time that a check may take. Without it, a stage whose call does not return would hang the test.
const checkTimeout = 30 * time.Second

// Run takes a stage through the conformance suite. Each check is a subtest with its own standalone server or ensemble.
func Run(t *testing.T, o Options, stage custom.Spec) {
	t.Helper()
	o.stalled = new(atomic.Bool)
	o.shownPanics = new(sync.Map)
	var err error
	for _, c := range checks {
		t.Run(c.name, func(t *testing.T) {
			if errors.Is(err, errAborted) {
				t.Skip("an earlier check was aborted")
			}
			o := o.loggingTo(t)
			err = runCheck(c, o, stage)
			if err != nil {
				o.logPanics(t)
				t.Errorf("%s\n%v", c.what, err)
			}
		})
	}
}

// Check is Run without a test: it returns the error of each check that has failed, by name. The map is empty if the stage
// passes.
func Check(o Options, stage custom.Spec) map[string]error {
	failed := map[string]error{}
	o.stalled = new(atomic.Bool)
	for _, c := range checks {
		if err := runCheck(c, o, stage); err != nil {
			failed[c.name] = err
		}
	}
	return failed
}

// errAborted marks a failure that the remaining checks would only repeat.
var errAborted = errors.New("the check was aborted")

// failure is the panic with which a server ends a check.
type failure struct{ error }

func failCheck(format string, args ...any) { panic(failure{fmt.Errorf(format, args...)}) }

func runCheck(c check, o Options, stage custom.Spec) error {
	done := make(chan error, 1)
	goroutine := make(chan string, 1)
	go func() {
		name, _, _ := strings.Cut(string(debug.Stack()), "[")
		goroutine <- name
		state := &checked{o: o}
		err := catch(func() error {
			state.configure(stage)
			return c.run(state)
		})
		done <- errors.Join(err, catch(func() error { state.stop(); return nil }))
	}()
	select {
	case err := <-done:
		return err
	case <-time.After(cmp.Or(o.checkTimeout, checkTimeout)):
		return fmt.Errorf("%w: a call into the stage did not return within %v; in this kit, a stage must not block on another actor or on the "+
			"server's clock, because all actors share one goroutine; it is at:\n%s", errAborted, checkTimeout, stackOf(<-goroutine))
	}
}

// stackOf returns the current stack of the goroutine whose header starts with name.
func stackOf(name string) string {
	all := make([]byte, 64<<20)
	_, stack, _ := strings.Cut(string(all[:runtime.Stack(all, true)]), "\n"+name)
	stack, _, _ = strings.Cut(stack, "\n\n")
	return stageFrames(stack)
}

var (
	panicFrames = regexp.MustCompile(`(?s)^.*\npanic\([^\n]*\n[^\n]*\n`)
	kitFrames   = regexp.MustCompile(`(?s)\n[^\n]*/actors/stagetest\.\(\*process\)\.schedule.*`)
)

// stageFrames removes the frames of a stack that recover from a panic, and those that run the kit's steps.
func stageFrames(stack string) string {
	return kitFrames.ReplaceAllString(panicFrames.ReplaceAllString(stack, ""), "")
}

func catch(f func() error) (err error) {
	defer func() {
		switch reason := recover().(type) {
		case nil:
		case failure:
			err = reason.error
		default:
			err = fmt.Errorf("panic: %v\n%s\n%w", reason, stageFrames(string(debug.Stack())), errAborted)
		}
	}()
	return f()
}

// checked is a stage in one check of the suite.
type checked struct {
	o       Options
	stage   custom.Spec
	active  custom.Active
	prefix  string
	s       *Server   // the standalone server, or any member of e
	e       *Ensemble // nil if the server is standalone
	clients []*Client
}

func (c *checked) configure(stage custom.Spec) {
	stages, err := c.o.configure([]custom.Spec{stage})
	if err != nil {
		failCheck("%v", err)
	}
	c.stage, c.active, c.prefix = stage, stages[0], cmp.Or(c.o.Prefix, "/stagetest")
	// The checks would pass trivially if their paths bypassed the stage.
	roots := subtrees(c.active)
	selected := func(root string) bool { return messages.HasPathPrefix(c.prefix+"-", root) }
	switch {
	case len(roots) == 0 || slices.ContainsFunc(roots, selected):
	case slices.Contains(roots, c.prefix):
		c.prefix += "/stagetest"
	default:
		c.prefix = roots[0] + "/stagetest"
	}
}

// subtrees returns the roots of the subtrees that a stage handles: those of its filter or, as for a Consumer, its setting "path".
func subtrees(s custom.Active) []string {
	if s.Filter != nil {
		return s.Filter(s.Settings).Paths
	}
	hasPath := slices.ContainsFunc(s.Keys, func(k custom.Key) bool { return k.Name == "path" && k.Kind == custom.KeyPath })
	if s.Place == custom.AfterCommit && hasPath && messages.ValidPath(s.Settings.Text("path")) {
		return []string{s.Settings.Text("path")}
	}
	return nil
}

// start replaces the check's servers with a new standalone server.
func (c *checked) start(seed uint64) {
	c.stop()
	o := c.o
	o.Seed = seed
	c.s = startIn(newWorld(o, failCheck, []custom.Spec{c.stage}))
	c.createParents()
}

func (c *checked) stop() {
	if c.e != nil {
		c.e.stop()
	} else if c.s != nil {
		c.s.Stop()
	}
	c.s, c.e, c.clients = nil, nil, nil
}

// createParents creates the ancestors of the paths that the checks write, as far as the stage allows it.
func (c *checked) createParents() {
	if strings.LastIndexByte(c.prefix, '/') <= 0 {
		return
	}
	cl := c.s.Dial()
	for i := 1; i < len(c.prefix); i++ {
		if c.prefix[i] == '/' {
			cl.Ask(messages.OpCreate, createBody(c.prefix[:i], ""))
		}
	}
	c.s.await(cl.idle)
}

// idle reports whether the client is waiting for neither a session nor a reply.
func (c *Client) idle() bool {
	c.receive()
	return c.Closed() || c.session.Rejected || (c.session.Granted && len(c.session.Waiting) == 0)
}

func (c *checked) servers() []*Server {
	if c.e == nil {
		return []*Server{c.s}
	}
	return c.e.reachable()
}

// connect opens n sessions, distributed over the servers.
func (c *checked) connect(n int) error {
	servers := c.servers()
	for i := range n {
		c.clients = append(c.clients, servers[i%len(servers)].Dial())
	}
	c.s.await(c.idle)
	for _, cl := range c.clients {
		cl.Take()
		if !cl.session.Granted {
			return fmt.Errorf("a client did not get a session: %s", c.describe(cl.s))
		}
	}
	return nil
}

// idle reports whether all requests are answered and the stage holds no items.
func (c *checked) idle() bool {
	for _, s := range c.servers() {
		if status, _ := s.Status(c.stage.ID); status.Held > 0 || status.State == "starting" {
			return false
		}
	}
	return !slices.ContainsFunc(c.clients, func(cl *Client) bool { return !cl.idle() })
}

// restTime is the time that rest lets pass after the stage has become idle. It is well below the session timeout.
const restTime = 9 * time.Second

// rest lets the servers finish. A stage that holds items on purpose gets nearly all the time for which it may hold them.
func (c *checked) rest() { c.pass(restTime) }

// pass waits until the stage is idle, and then advances the clock by d. It waits again after each small increment, so that a stage
// with its own goroutines is not considered stuck only because the test's clock is faster than real time.
func (c *checked) pass(d time.Duration) {
	for increment := c.s.holdTime() / 10; c.s.await(c.idle) && d > 0; d -= increment {
		c.s.Pass(min(increment, d))
	}
}

// describe describes the state of the stage on a server.
func (c *checked) describe(s *Server) string {
	status, stats := s.Status(c.stage.ID)
	if c.o.panics != nil && strings.HasPrefix(status.LastFailure, "panic") {
		status.LastFailure = "the panic above"
	}
	where := ""
	if s.id != 0 {
		where = fmt.Sprintf(" on member %d", s.id)
	}
	return fmt.Sprintf("the stage%s is %s, holds %d items and has failed %d times, and its children %d times; last failure: %s",
		where, status.State, status.Held, stats.Failures.Load(), status.Counters["child_panics"], status.LastFailure)
}

// answered checks that all requests on open connections have been answered correctly.
func (c *checked) answered() error {
	for i, cl := range c.clients {
		cl.Take()
		if cl.wrong != nil {
			return fmt.Errorf("client %d: %w", i, cl.wrong)
		}
		if len(cl.session.Waiting) > 0 && !cl.Closed() {
			return fmt.Errorf("client %d: %d requests are unanswered: %s", i, len(cl.session.Waiting), c.describe(cl.s))
		}
	}
	return nil
}

// sound checks that all requests are answered, and that the stage on the standalone server is idle and has never failed.
func (c *checked) sound() error {
	if err := c.answered(); err != nil {
		return err
	}
	status, stats := c.s.Status(c.stage.ID)
	if stats.Failures.Load() > 0 || status.Counters["child_panics"] > 0 || status.Held > 0 || !healthy(status) {
		return errors.New(c.describe(c.s))
	}
	return nil
}

func healthy(s custom.Status) bool {
	return (s.State == "up" || s.State == "off") && s.LastMistakeMs == 0
}
