//go:build full && unix

package workload

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages"
	protocol "github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// fault is what the proxy does with one request.
type fault int

const (
	pass        fault = iota
	loseRequest       // closes the connection instead of forwarding the request
	loseReply         // closes the connection after the server has executed the request
	refuse            // replies with an error code
	expire            // closes the session and the connection
	hang              // sends nothing more on the connection
	pretend           // replies with success, without forwarding the request
	mute              // forwards the request, but no events after it
)

const (
	opHandshake = messages.OpCode(-1000)
	// faultTimeout is the session timeout by which the proxy tells the sessions of the phases from those of setup and cleanup.
	faultTimeout = 39 * time.Second
)

// noDiskWaits configures the server of a test with a short timeout, because a servertest.StallMeter does not detect a slow disk.
const noDiskWaits = "forceSync=no"

var errNoResult = errors.New("no phase has a result")

// hasResult reports whether a run got past its setup, to which a short timeout also applies.
func hasResult(r *Report) bool { return r != nil && len(r.Results) > 0 }

// withFaults puts a proxy before the server that forwards one request per connection at a time. choose is never called concurrently.
func withFaults(t *testing.T, cfg load.Config, choose func(messages.OpCode) fault) load.Config {
	t.Helper()
	var mu sync.Mutex
	serialized := func(op messages.OpCode) fault {
		mu.Lock()
		defer mu.Unlock()
		return choose(op)
	}
	p := servertest.NewFrameProxy(t, cfg.Servers[0], func(conn *servertest.ProxyConn) servertest.Hooks {
		c := &faultyConn{ProxyConn: conn, choose: serialized, turn: make(chan struct{}, 1), faults: make(chan fault, 1)}
		return servertest.Hooks{Request: c.request, Reply: c.reply}
	})
	cfg.Servers = []string{p.Address()}
	cfg.SessionTimeout = faultTimeout
	return cfg
}

// faultyConn is one connection through the proxy.
type faultyConn struct {
	*servertest.ProxyConn
	choose func(messages.OpCode) fault
	turn   chan struct{} // full while a request has no reply
	faults chan fault    // of that request

	affected, hung bool // belong to request
	eventsMuted    bool // belongs to reply
}

func (c *faultyConn) request(frame servertest.Frame) []byte {
	if c.hung {
		return nil
	}
	select {
	case c.turn <- struct{}{}:
	case <-c.RepliesEnded():
		return nil
	}
	body := frame.Body
	op := messages.OpCode(statInt(body, 4))
	if frame.Handshake {
		op = opHandshake
		c.affected = int64(statInt(body, 12)) == faultTimeout.Milliseconds()
	}
	f := pass
	if c.affected && op != messages.OpAuth && op != messages.OpPing {
		f = c.choose(op)
	}
	switch f {
	case loseRequest:
		c.Close()
		return nil
	case hang:
		c.hung = true
		return nil
	case expire:
		body = be.AppendUint32(body[:4], uint32(wire.OpClose.Code()))
	case refuse, pretend: // the reply to a harmless request provides the header
		body = append(wire.AppendString(be.AppendUint32(body[:4], uint32(messages.OpExists)), "/"), 0)
	default:
	}
	c.faults <- f
	return body
}

func (c *faultyConn) reply(frame servertest.Frame) []byte {
	body := frame.Body
	if statInt(body, 0) == wire.XidWatch {
		if c.eventsMuted {
			return nil
		}
		return body
	}
	switch <-c.faults {
	case loseReply, expire:
		c.Close()
		return nil
	case refuse:
		body = be.AppendUint32(body[:wire.ReplyHeaderBytes-4], 1<<32-127)
	case mute:
		c.eventsMuted = true
	case pretend:
		body = body[:wire.ReplyHeaderBytes]
	default:
	}
	c.Reply(body) // before the next request can close the connection
	<-c.turn
	return nil
}

// inTurn applies the faults to the first requests of one kind.
func inTurn(kind messages.OpCode, faults ...fault) func(messages.OpCode) fault {
	return func(op messages.OpCode) (f fault) {
		if op == kind && len(faults) > 0 {
			f, faults = faults[0], faults[1:]
		}
		return f
	}
}

const (
	carryOn   = "on-error: continue\n"
	oneClient = "tree: {a: }\nclients: {c: {count: 1}}\n"
	tenSets   = oneClient + "phases: [{name: p, run: [{clients: c, repeat: 10, steps: [set]}]}]\n"
)

func TestErrorsAreCountedOnce(t *testing.T) {
	t.Parallel()
	direct := serverConfig(t)
	down := servertest.NewProxy(t, direct.Servers[0])
	down.Refuse(true)
	for _, auth := range [][]protocol.Auth{nil, {{Scheme: "digest", Auth: []byte("a:b")}}} {
		cfg := withFaults(t, direct, inTurn(messages.OpSetData, pass, loseRequest, loseReply, refuse, pass, expire, refuse))
		cfg.Servers, cfg.Access.Auth = append(cfg.Servers, down.Address()), auth
		report, err := Run(t.Context(), cfg, mustParse(t, carryOn+tenSets))
		if err := errors.Join(err, report.Err()); err != nil {
			t.Fatal(err)
		}
		r := report.Results[0]
		var series load.Interval
		for _, i := range r.Series {
			series.Answers, series.Failed = series.Answers+i.Answers, series.Failed+i.Failed
		}
		got := []int64{r.Answers, r.Lost, r.Refused, series.Answers, series.Failed, counts(report)["reconnect"]}
		if want := []int64{5, 3, 2, 5, 5, 3}; !slices.Equal(got, want) || r.Verdict != load.VerdictPassed {
			t.Errorf("got %v and %s, want %v", got, r.Verdict, want)
		}
		for _, want := range []string{"a session expired", "connection attempt failed", "ThrottledOp"} {
			if !strings.Contains(r.Notes(), want) {
				t.Errorf("%q is missing from:\n%s", want, r.Notes())
			}
		}
	}
}

func TestFaultsNeverLookLikeMistakes(t *testing.T) {
	t.Parallel()
	direct, requests := serverConfig(t), 0
	cfg := withFaults(t, direct, func(op messages.OpCode) fault {
		switch requests++; {
		case requests%41 > 0:
			return pass
		case op == opHandshake || op == messages.OpCode(wire.OpClose.Code()):
			return loseReply // a session that is not closed would have to expire
		}
		return []fault{loseRequest, loseReply, refuse, expire}[requests%4]
	})
	report, err := Run(t.Context(), cfg, mustParse(t, carryOn+allOperations))
	if r := report.Results[0]; err != nil || r.Lost == 0 || r.Refused == 0 {
		t.Errorf("got %v:\n%s", err, r.Notes())
	}
	requireClean(t, direct)
}

func TestWatchesOutliveFaults(t *testing.T) {
	t.Parallel()
	gets := inTurn(messages.OpGetData, pass, pass, loseRequest, refuse, pass, loseReply, pass, expire)
	restores := inTurn(messages.OpSetWatches, refuse, loseReply)
	cfg := withFaults(t, serverConfig(t), func(op messages.OpCode) fault { return max(gets(op), restores(op)) })
	report, err := Run(t.Context(), cfg, mustParse(t, carryOn+`
tree: {a: {children: 2}}
clients: {watcher: {count: 1}, writer: {count: 1}}
phases:
  - {name: watch, measure: false, run: [{clients: watcher, repeat: 2, steps: [{op: get, pick: sequential, watch: true, on-event: again}]}]}
  - {name: p, run: [{clients: writer, repeat: 6, lockstep: true, steps: [{op: set, pick: sequential}]}]}
`))
	if got, r := counts(report), report.Results[0]; err != nil || got["event"] != 6 || got["get"] != 6 || r.Lost != 4 || r.Refused != 2 {
		t.Errorf("got %v, %v:\n%s", got, err, r.Notes())
	}
}

func TestAPhaseWaitsForItsLastReconnect(t *testing.T) {
	t.Parallel()
	direct := serverConfig(t)
	for _, faults := range [][]fault{{refuse}, {loseRequest}, {loseReply}, {expire}, {refuse, refuse, loseReply}} {
		cfg := withFaults(t, direct, inTurn(messages.OpSetWatches, faults...))
		report, err := Run(t.Context(), cfg, mustParse(t, carryOn+oneClient+
			"phases: [{name: p, run: [{clients: c, steps: [{op: get, watch: true}, reconnect]}]}]"))
		if got := counts(report); err != nil || got["reconnect"] != 1 {
			t.Errorf("with the faults %v, got %v, %v", faults, got, err)
		}
	}
}

func TestEveryFailureIsInTheResults(t *testing.T) {
	t.Parallel()
	direct := serverConfig(t)
	const (
		measured   = "{name: p, run: [{clients: c, steps: [get]}]}"
		unmeasured = "{name: u, measure: false, run: [{clients: c, steps: [set]}]}"
	)
	for want, c := range map[string]struct {
		text   string
		choose func(messages.OpCode) fault
	}{
		"phase u: set in":    {oneClient + "phases: [" + unmeasured + ", " + measured + "]", inTurn(messages.OpSetData, refuse)},
		"phase u: lost":      {oneClient + "phases: [" + measured + ", " + unmeasured + "]", inTurn(messages.OpSetData, loseReply)},
		"before phase p":     {tenSets, inTurn(messages.OpSync, refuse)},
		"on-error: continue": {tenSets, inTurn(messages.OpSetData, loseRequest)},
		"1 request refused":  {tenSets, inTurn(messages.OpSetData, refuse)},
		"jute.maxbuffer":     {strings.Replace(tenSets, "[set]", "[{op: set, size: 2MB}]", 1), inTurn(messages.OpSetData)},
		"threshold not met":  {carryOn + tenSets + "thresholds: [{error-rate: 5%}]", inTurn(messages.OpSetData, refuse)},
		"every get failed": {
			carryOn + oneClient + "phases: [{name: p, run: [{clients: c, steps: [get, set]}]}]\nthresholds: [{p99: 1h}]",
			inTurn(messages.OpGetData, refuse),
		},
		"no reply arrived":   {carryOn + tenSets, inTurn(messages.OpSetData, slices.Repeat([]fault{loseRequest}, 10)...)},
		"reply is malformed": {carryOn + tenSets, inTurn(messages.OpSetData, loseReply, pretend)},
		"acknowledged write": {
			carryOn + strings.Replace(tenSets, "[set]", "[create, delete]", 1), inTurn(messages.OpDelete, pretend, loseRequest),
		},
	} {
		report, _ := Run(t.Context(), withFaults(t, direct, c.choose), mustParse(t, c.text))
		if r := report.Results[0]; r.Verdict != load.VerdictFailed || len(r.Failures) != 1 || !strings.Contains(r.Failures[0], want) {
			t.Errorf("want one failure with %q, got %s: %q", want, r.Verdict, r.Failures)
		}
	}
}

func TestTimeoutsEndEveryWait(t *testing.T) {
	t.Parallel()
	direct := serverConfig(t, noDiskWaits)
	for name, c := range map[string]struct {
		set, handshake fault // for the third set, and the handshakes after it
		interrupt      bool
		answers        int64
		want           string
	}{
		"hung":        {hang, pass, false, 9, "<nil>"},
		"gone":        {loseRequest, loseRequest, false, 2, "may also be behind the client"},
		"interrupted": {hang, pass, true, 2, "interrupted, so the thresholds were not checked"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			servertest.RetrySlower(t, 300*time.Millisecond, func(timeout time.Duration) error {
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				sets, failed := inTurn(messages.OpSetData, pass, pass, c.set), false
				cfg := withFaults(t, direct, func(op messages.OpCode) fault {
					if failed && op == opHandshake {
						return c.handshake
					}
					f := sets(op)
					if failed = failed || f != pass; failed && c.interrupt {
						cancel()
					}
					return f
				})
				cfg.ReplyTimeout = timeout
				stalls := servertest.NewStallMeter(t, timeout/4)
				report, err := Run(ctx, cfg, mustParse(t, carryOn+tenSets+"thresholds: [{max: 1h}]"))
				if !hasResult(report) {
					return stalls.Excuse(errors.Join(errNoResult, err))
				}
				if report.Results[0].Answers < 2 && strings.Contains(fmt.Sprint(report.Err()), "no reply in time") {
					return fmt.Errorf("%w: a reply timed out before the first fault: %w", servertest.ErrTooSlow, report.Err())
				}
				if r, got := report.Results[0], fmt.Sprint(report.Err()); r.Answers != c.answers || r.Lost != 1 || !strings.Contains(got, c.want) {
					return stalls.Excuse(fmt.Errorf("got %s:\n%s", got, r.Notes()))
				}
				return nil
			})
		})
	}
}

func TestFailedWritesDoNotShiftSendTimes(t *testing.T) {
	var c counter
	c.send(1, nodeHistory)
	c.send(2, nodeHistory)
	c.fail(1) // never applied
	c.send(3, nodeHistory)
	c.fail(3)
	c.latest = 2 // applied after all
	c.send(4, nodeHistory)
	if got := []time.Duration{c.sentAt(0), c.sentAt(1), c.sentAt(2)}; !slices.Equal(got, []time.Duration{2, unknownTime, 4}) {
		t.Errorf("got %v", got)
	}
}

func TestRunsChooseDifferently(t *testing.T) {
	w := mustParse(t, tenSets)
	if a, b := newRunner(load.DefaultConfig(), w), newRunner(load.DefaultConfig(), w); a.random.Fraction() == b.random.Fraction() {
		t.Error("two runs have the same seed")
	}
}
