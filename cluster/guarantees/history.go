package guarantees

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/cluster/guarantees/internal/model"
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
	// LocalUpgrading indicates that a local session becomes global when it creates an ephemeral node.
	LocalUpgrading bool
	// SplitSessionEnds indicates that sessions may own more ephemeral nodes than one transaction can delete.
	SplitSessionEnds bool
	// KeepAlives indicates that the service may send ping replies that the client has not requested.
	KeepAlives bool
	// SessionLeases indicates that every member has a failure detector, so that F5 applies.
	SessionLeases bool
	// ZooKeeper indicates that the service is ZooKeeper 3.8.
	ZooKeeper bool

	// The service's settings, with their keys.
	LinearizableReads bool          // reads.linearizable
	SkipACL           bool          // skipACL
	EnforceQuota      bool          // enforceQuota
	NoTTL             bool          // extendedTypesEnabled=false
	SuperDigest       string        // DigestAuthenticationProvider.superDigest
	NeverUsed         time.Duration // znode.container.maxNeverUsedIntervalMs

	// Encode and Decode convert values to and from their stored form, as the service's codec does. They are nil if it has none.
	Encode, Decode func(path string, data []byte) []byte
}

// History is everything that the clients of one service have sent and received. It is safe for concurrent use.
type History struct {
	options  Options
	settings model.Settings

	mu          sync.Mutex
	events      int64
	stopped     bool
	connections []*Connection
	requests    []*request  // in the order in which they were sent
	violations  []Violation // found while recording
	leaderless  []*leaderlessPeriod
	log         []*transaction
	refusals    []messages.ErrCode
	refusing    moment // since when there are refusals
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
	// Recomputed is the number of replies that were compared with the model.
	Recomputed map[Outcome]int
}

// Outcome is a kind of reply. For a multi, Code is the first error.
type Outcome struct {
	Op   messages.OpCode
	Code messages.ErrCode
}

// NewHistory returns an empty history.
func NewHistory(o Options) *History {
	return &History{options: o, settings: model.Settings{
		SkipACL: o.SkipACL, EnforceQuota: o.EnforceQuota, NoTTL: o.NoTTL, SuperDigest: o.SuperDigest, NeverUsed: o.NeverUsed,
		ZooKeeper: o.ZooKeeper, Encode: o.Encode, Decode: o.Decode,
	}}
}

// MayRefuse records that a fault or a custom stage may fail writes with these codes from now on, whatever the state of the tree. Such a
// write must have no effect.
func (h *History) MayRefuse(codes ...messages.ErrCode) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, code := range codes {
		if !slices.Contains(h.refusals, code) {
			h.refusals = append(h.refusals, code)
		}
		if !h.refusing.happened() {
			h.refusing = h.now()
		}
	}
}

// Stop ends the recording of connections, so that pending requests remain unanswered. Call it before an operation that deliberately
// removes transactions from the log, such as a recovery.
func (h *History) Stop() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.stopped = true
}

func (h *History) now() moment {
	h.events++
	return moment{h.events, h.options.Now()}
}

// violate reports a violation while recording.
func (h *History) violate(guarantee, format string, args ...any) {
	h.violations = append(h.violations, Violation{Guarantee: guarantee, Reason: fmt.Sprintf(format, args...)})
}

// Check examines the history. Its log must reach at least as far as any reply. The same history always gives the same report.
func (h *History) Check() Report { return h.check(true) }

// CheckSoFar is like Check, but the contents of replies that are newer than the log are not examined.
func (h *History) CheckSoFar() Report { return h.check(false) }

func (h *History) check(complete bool) Report {
	h.mu.Lock()
	defer h.mu.Unlock()
	c := &checker{History: h, Report: Report{Checked: map[string]int{}, Recomputed: map[Outcome]int{}}, complete: complete && len(h.log) > 0}
	c.Violations = append(c.Violations, h.violations...)
	c.collectSessions()
	c.matchLog()
	c.collectReplies()
	c.checkWrites()
	c.checkOrder()
	c.checkReads()
	c.checkWithModel()
	c.checkSessions()
	c.checkLeaderless()
	return c.Report
}

// checker is the state of one call to Check.
type checker struct {
	*History
	Report
	complete    bool       // the log reaches as far as the replies
	sessions    []*session // in the order of their first connections
	sessionByID map[messages.SessionID]*session
	seen        timeline // of all replies
}

func (c *checker) fail(guarantee, format string, args ...any) {
	c.expect(false, guarantee, format, args...)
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
