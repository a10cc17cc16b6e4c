package guarantees

import (
	"fmt"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// Options describe the service whose history is recorded.
type Options struct {
	// Now returns the time since any fixed moment. It is required.
	Now func() time.Duration
	// ClockDrift is the fraction by which a server's clock may run faster than Now.
	ClockDrift float64
	// LocalSessions indicates that a session may be known to one server only, so that others report it as expired.
	LocalSessions bool
	// SplitSessionEnds indicates that sessions may own more ephemeral nodes than one transaction can delete.
	SplitSessionEnds bool
}

// History is everything that the clients of one service have sent and received. It is safe for concurrent use.
type History struct {
	options Options

	mu          sync.Mutex
	events      int64
	stopped     bool
	connections []*Connection
	requests    []*request  // in the order in which they were sent
	violations  []Violation // found while recording
	leaderless  []*leaderlessPeriod
}

// moment is a point in a history. The zero value means never.
type moment struct {
	order int64 // exact, unlike the clock
	time  time.Duration
}

func (m moment) happened() bool { return m.order != 0 }

// before reports whether m happened, and earlier than other.
func (m moment) before(other moment) bool { return m.happened() && m.order < other.order }

// Violation is a broken promise.
type Violation struct {
	Guarantee string // such as "G1"
	// BeyondZooKeeper indicates that ZooKeeper does not promise the broken part of the guarantee.
	BeyondZooKeeper bool
	Reason          string
}

// String returns the guarantee and the reason.
func (v Violation) String() string { return v.Guarantee + ": " + v.Reason }

// Report is the result of a check.
type Report struct {
	Violations []Violation
	// Checked is the number of cases, by guarantee, in which a violation would have been noticed.
	Checked map[string]int
}

// NewHistory returns an empty history.
func NewHistory(o Options) *History { return &History{options: o} }

// Stop ends the recording, so that pending requests remain unanswered. Call it before an operation that deliberately discards writes, such
// as a restore.
func (h *History) Stop() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.stopped = true
}

func (h *History) now() moment {
	h.events++
	return moment{h.events, h.options.Now()}
}

// Check examines the history so far. The same history always gives the same report.
func (h *History) Check() Report {
	h.mu.Lock()
	defer h.mu.Unlock()
	c := &checker{History: h, Report: Report{Checked: map[string]int{}}}
	c.Violations = append(c.Violations, h.violations...)
	c.collectSessions()
	c.collectNodes()
	c.checkWrites()
	c.checkOrder()
	c.checkReads()
	c.checkWatches()
	c.checkSessions()
	c.checkLeaderless()
	return c.Report
}

// checker is the state of one call to Check.
type checker struct {
	*History
	Report
	sessions     []*session // in the order of their first connections
	sessionByID  map[messages.SessionID]*session
	nodes        map[string]*node
	acknowledged timeline
}

// expect counts a case, and reports a violation unless ok.
func (c *checker) expect(ok bool, guarantee, format string, args ...any) {
	c.expectBeyond(ok, false, guarantee, format, args...)
}

// expectBeyond is expect for a case that may be beyond ZooKeeper's promises.
func (c *checker) expectBeyond(ok, beyond bool, guarantee, format string, args ...any) {
	c.Checked[guarantee]++
	if !ok {
		c.Violations = append(c.Violations, Violation{guarantee, beyond, fmt.Sprintf(format, args...)})
	}
}
