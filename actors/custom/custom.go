package custom

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// FailurePolicy determines what happens to an item that times out or makes the stage panic, and to all items while the stage has failed.
// After a timeout or a panic, the next instance receives the other items again.
type FailurePolicy uint8

const (
	// Refuse fails requests and transactions with a system error (-1). If the item is a reply, the client's connection is closed. Sessions
	// can still be opened and closed.
	Refuse FailurePolicy = iota
	// PassOn forwards the items as if the stage did not exist.
	PassOn
)

// String returns the name of the policy as written in zoo.cfg.
func (p FailurePolicy) String() string {
	if p == PassOn {
		return "pass"
	}
	return "refuse"
}

// DefaultLimit is how long a stage may work on one item or take to start, unless its Spec sets another limit.
const DefaultLimit = 10 * time.Second

// Stage is a custom stage. Its methods are called one at a time, possibly from different goroutines, and each call sees the effects of
// all earlier calls. A stage that is slow or blocks is given its own goroutine, so it delays only the items that must pass through it.
type Stage interface {
	// Handle receives the next items in order and returns the items that should continue now. It may hold some items and return them from
	// a later call (see Env.Run and Env.After). Each item must be returned exactly once, in arrival order. The order is checked per
	// session at BeforeRequest and BeforePrep, per connection at BeforeReply, and across all items at the other hook points. The stage
	// owns the batch, but gives up ownership of each item that it returns.
	Handle(batch []Item) []Item
}

// StageFunc is a stage that consists of one function.
//
// It is faster than an actor, because the server calls it without a goroutine switch. Its first batch after an idle period has at most 16
// items, and batches grow to 1,024 while calls return within the limit. Slow items in such a batch can fail the stage, so a function that
// may block should declare a small Spec.Concurrency.
type StageFunc func(batch []Item) []Item

// Handle implements Stage.
func (f StageFunc) Handle(batch []Item) []Item { return f(batch) }

// A Stage may also implement these optional interfaces. Their methods are called under the same rules as Handle.
type (
	// Closer is a stage that needs to clean up. Close is called when the instance stops, but not after a failure. A server that is
	// shutting down waits up to five seconds for it, as it does for an actor that handles Stopping.
	// Elections do not wait, so Close may overlap the next instance. Env ignores writes during Close.
	Closer interface{ Close() }
	// Resumer is an AfterCommit stage that keeps track of its own position. It receives the transactions after the zxid that ResumeAfter
	// returns, from the log on disk if necessary. A stage that is not a Resumer starts with the transactions committed after it started.
	// After a panic or a timeout, such a stage skips the transaction that caused it, and receives the other unreleased ones again. When
	// the whole stage fails, it skips all that it held or that were waiting for it.
	Resumer interface{ ResumeAfter() messages.Zxid }
	// Gapper is an AfterCommit stage that is notified when transactions cannot be delivered to it, because this server received them as
	// part of a snapshot or has purged them from its log. Gap reports that the transactions in the zxid range (after, to] are missing.
	Gapper interface{ Gap(after, to messages.Zxid) }
	// Skipper is a Resumer with a Filter that advances its position over the transactions that it does not receive. Skip reports that the
	// stage has released every transaction up to this zxid that matches its Filter. Skip is called within a few seconds, not for each batch.
	Skipper interface{ Skip(to messages.Zxid) }
)

// Spec describes a custom stage.
type Spec struct {
	ID     string // lowercase letters, digits and dashes; the stage's keys in zoo.cfg start with stage.<id>.
	Help   string // one-sentence description of the stage
	Place  stage.Place
	Roles  []stage.Role        // roles in which the stage runs; nil means all that have its hook point; RoleLeader includes RoleStandalone
	Class  engine.FailureClass // after a failure, Rebuildable (the default) restarts only the stage; Ordered restarts the pipeline
	Policy FailurePolicy       // can be overridden with the key stage.<id>.policy
	Limit  time.Duration       // 0 means DefaultLimit; can be overridden with the key stage.<id>.limit
	Keys   []Key
	// Concurrency is the number of items that the stage works on at a time, at most MostHeld. Further items wait in the server, where
	// sessions take turns and no deadline runs. The stage's own requests do not wait, and may exceed the number. 0 means MostHeld. It can be
	// overridden with the key stage.<id>.concurrency. A stage that sets Concurrency may list that key in Keys to narrow its range.
	Concurrency int
	// Filter returns the operations and paths that the stage needs. Other items bypass the stage at almost no cost. If Filter is nil,
	// the stage receives every item.
	Filter func(s Settings) Filter
	// Subtrees declares that a stage at BeforeRequest or BeforePrep checks Item.Accesses, or has no rule that depends on the nodes below a
	// request's path. It then receives one item for each request. Otherwise the server protects the nodes that the Filter selects: the
	// stage also receives the parts of a read of several nodes (see Item.Part), and clients must replace walks and pages by plain reads.
	// ClickHouse Keeper's recursive removal deletes only a node without children, and a listing that is recursive or has values or Stats is
	// rejected.
	Subtrees bool
	// Values declares that the stage replaces values, and that no request may succeed without that: stage.<id>.policy cannot be set to
	// pass, unless Policy is PassOn. At BeforeReply, the stage then receives only the replies that contain a value in its Filter (see
	// Item.Values), and a rejection fails the read instead of closing the connection.
	Values bool
	// Version is optional. Change it when the stage's rules change: troupe status reports members that run different versions.
	Version string
	// New creates the stage and may block. It is called again after each failure and for each new pipeline.
	New func(env *Env) (Stage, error)
	// Actor is the alternative to New for a stage that is an actor, and is called at the same times. The actor receives *Batch and calls
	// Env.Release. It may block, spawn children, and supervise them by implementing actor.SupervisorStrategy. The stage fails if the
	// actor panics, escalates a failure or stops. At AfterCommit, the actor may implement Resumer, Gapper and Skipper.
	Actor func(env *Env) (actor.Actor, error)
	// Validate checks the settings when the server starts, in addition to the checks of each Key. It may be nil. It should return a
	// *SettingError, which names the key. It is called in every role, and also by "serve --check" next to a running server, whereas New
	// and Actor are not. It should therefore read the files that they need, but must not write or depend on another service.
	Validate func(Settings) error

	builtIn  bool      // set by RegisterBuiltIn; the stage modifies nothing that it reads, and needs no copies
	consumer *Consumer // set by Consumer.Spec
	codec    *Codec    // set by Codec.Spec
	decoder  *Codec    // replaces codec in the instance at BeforeReply
}

var stageID = regexp.MustCompile(`^[a-z][a-z0-9-]*$`)

// Check is low-level server plumbing. It returns an error if the Spec is invalid.
func (s *Spec) Check() error {
	switch {
	case !stageID.MatchString(s.ID):
		return fmt.Errorf("invalid stage ID %q: it must start with a letter and contain only lowercase letters, digits and dashes", s.ID)
	case s.Place.String() == "":
		return fmt.Errorf("stage %s: invalid Place %d: use one of the constants from BeforeRequest to Service", s.ID, s.Place)
	case s.New == nil && s.Actor == nil:
		return fmt.Errorf("stage %s: New is nil: set either New or Actor", s.ID)
	case s.New != nil && s.Actor != nil:
		return fmt.Errorf("stage %s: both New and Actor are set: set only one of them", s.ID)
	case s.Class != engine.Private && s.Class != engine.Rebuildable && s.Class != engine.Ordered:
		return fmt.Errorf("stage %s: invalid Class %v: use Rebuildable or Ordered", s.ID, s.Class)
	case s.consumer != nil && s.Filter != nil:
		return fmt.Errorf("stage %s: a Consumer cannot have a Filter: select its subtree with Consumer.Path", s.ID)
	case s.Place == stage.Service && (s.Filter != nil || s.Class == engine.Ordered):
		return fmt.Errorf("stage %s: a Service receives no items, so it cannot have a Filter or the Class Ordered", s.ID)
	case s.Concurrency < 0 || s.Concurrency > MostHeld:
		return fmt.Errorf("stage %s: invalid Concurrency %d: use 0 to %d", s.ID, s.Concurrency, MostHeld)
	case s.Limit < 0:
		return fmt.Errorf("stage %s: Limit must not be negative", s.ID)
	}
	if s.consumer != nil {
		if err := s.consumer.check(); err != nil {
			return fmt.Errorf("stage %s: %w", s.ID, err)
		}
	}
	if err := s.checkValues(); err != nil {
		return fmt.Errorf("stage %s: %w", s.ID, err)
	}
	for i := range s.Keys {
		if err := s.Keys[i].check(); err != nil {
			return fmt.Errorf("stage %s: %w", s.ID, err)
		}
	}
	return nil
}

// RunsOn is low-level server plumbing. It reports whether the stage runs on a server with the given role. The hook points next to prep
// exist only on a leader or a standalone server.
func (s Spec) RunsOn(r stage.Role) bool {
	if (s.Place == stage.BeforePrep || s.Place == stage.BeforeProposal) && r != stage.RoleStandalone && r != stage.RoleLeader {
		return false
	}
	if (s.Place == stage.AfterCommit || s.Place == stage.Service) && r == stage.RoleReadOnly {
		return false
	}
	return s.Roles == nil || slices.Contains(s.Roles, r) || r == stage.RoleStandalone && slices.Contains(s.Roles, stage.RoleLeader)
}

// Active is low-level server plumbing. It is a stage together with the settings that a server runs it with.
type Active struct {
	Spec
	Settings Settings
	Warning  string // why the stage may not work together with the others; set by WithDecoders
}

// StageID is low-level server plumbing. It implements stage.Custom.
func (s Active) StageID() string { return s.ID }

// StagePlace is low-level server plumbing. It implements stage.Custom.
func (s Active) StagePlace() stage.Place { return s.Place }
