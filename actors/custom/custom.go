package custom

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// FailurePolicy says what happens to items that a stage can't handle, because it has failed, is stuck, or is being
// restarted.
type FailurePolicy uint8

const (
	// Refuse answers requests and transactions with a system error (-1), and closes the connection of a reply. Sessions can
	// still be opened and closed.
	Refuse FailurePolicy = iota
	// PassOn lets everything pass as if the stage weren't there.
	PassOn
)

// String returns the value that zoo.cfg has for it.
func (p FailurePolicy) String() string {
	if p == PassOn {
		return "pass"
	}
	return "refuse"
}

// DefaultLimit is how long a stage may keep an item, or take for one call, unless its Spec sets another limit.
const DefaultLimit = 10 * time.Second

// Stage is a custom stage. Its methods are called one at a time, and each call sees what the earlier ones have done, but
// calls may come from different goroutines. A slow stage, or one that blocks, delays only what has to pass it: it gets a
// goroutine of its own.
type Stage interface {
	// Handle takes the next items in order, and returns those that go on now. It may keep some and return them from a later
	// call (Env.Run, Env.After). Items must go on in the order in which they came, each once: at BeforeRequest and
	// BeforePrep within a session, at BeforeReply within a connection, at the other places altogether. The batch belongs to
	// the stage; items that it has returned don't.
	Handle(batch []Item) []Item
}

// StageFunc is a stage that consists of one function.
type StageFunc func(batch []Item) []Item

// Handle implements Stage.
func (f StageFunc) Handle(batch []Item) []Item { return f(batch) }

// A Stage may have more methods, which are called like Handle.
type (
	// Closer is a stage that has to clean up. Close is called when its pipeline ends, but not after a failure.
	Closer interface{ Close() }
	// Resumer is a stage AfterCommit that knows where it has to continue: it is shown the transactions after ResumeAfter,
	// from the log on disk if necessary. Any other stage begins with what is committed after its start, and after a failure
	// continues behind the last transaction that it was shown.
	Resumer interface{ ResumeAfter() messages.Zxid }
	// Gapper is a stage AfterCommit that wants to know which transactions it can't be shown, because this server got them as
	// part of a snapshot, or has purged their log. Gap tells that those after `after` up to and including `to` are missing.
	Gapper interface{ Gap(after, to messages.Zxid) }
)

// Spec describes a custom stage.
type Spec struct {
	ID     string // lower case letters, digits and dashes; its keys in zoo.cfg begin with stage.<id>.
	Help   string // one sentence
	Place  stage.Place
	Roles  []stage.Role        // where it runs; nil: on every role that has its place
	Class  engine.FailureClass // Rebuildable (the default): a failure restarts the stage alone. Ordered: it restarts the whole pipeline
	Policy FailurePolicy       // the key stage.<id>.policy overrides it
	Limit  time.Duration       // 0: DefaultLimit; the key stage.<id>.limit overrides it
	Keys   []Key
	// New makes the stage, and may block. It is called again after each failure and for each new pipeline.
	New func(env *Env) (Stage, error)
}

var stageID = regexp.MustCompile(`^[a-z][a-z0-9-]*$`)

// Check returns what is wrong with a description, or nil.
func (s *Spec) Check() error {
	switch {
	case !stageID.MatchString(s.ID):
		return fmt.Errorf("invalid stage ID %q: it must start with a letter and contain only lowercase letters, digits and dashes", s.ID)
	case s.Place.String() == "":
		return fmt.Errorf("stage %s: invalid Place %d: use one of the constants from BeforeRequest to BeforeReply", s.ID, s.Place)
	case s.New == nil:
		return fmt.Errorf("stage %s: New is nil", s.ID)
	case s.Class != engine.Private && s.Class != engine.Rebuildable && s.Class != engine.Ordered:
		return fmt.Errorf("stage %s: invalid Class %v: use Rebuildable or Ordered", s.ID, s.Class)
	case s.Limit < 0:
		return fmt.Errorf("stage %s: Limit must not be negative", s.ID)
	}
	for i := range s.Keys {
		if err := s.Keys[i].check(); err != nil {
			return fmt.Errorf("stage %s: %w", s.ID, err)
		}
	}
	return nil
}

// RunsOn tells whether the stage works on a server of that role. Only the leader, or a server that runs alone, has a prep
// processor.
func (s Spec) RunsOn(r stage.Role) bool {
	if (s.Place == stage.BeforePrep || s.Place == stage.BeforeProposal) && r != stage.RoleStandalone && r != stage.RoleLeader {
		return false
	}
	if s.Place == stage.AfterCommit && r == stage.RoleReadOnly {
		return false
	}
	return s.Roles == nil || slices.Contains(s.Roles, r)
}

// Active is a stage with its settings, as a server runs it.
type Active struct {
	CustomStage // a Spec
	Settings    Settings
}

// StageID implements stage.Custom.
func (s Active) StageID() string { return s.ID }

// StagePlace implements stage.Custom.
func (s Active) StagePlace() stage.Place { return s.Place }

var registry struct {
	mu     sync.Mutex
	stages map[string]Spec
}

// Register makes a stage known to all servers of this program. A server runs it if its key "stages" names it. Call Register
// in an init function; it panics if the description is wrong or the ID is taken.
func Register(s Spec) {
	if err := s.Check(); err != nil {
		panic(err)
	}
	registry.mu.Lock()
	defer registry.mu.Unlock()
	if _, taken := registry.stages[s.ID]; taken {
		panic("duplicate stage ID " + s.ID)
	}
	if registry.stages == nil {
		registry.stages = map[string]Spec{}
	}
	registry.stages[s.ID] = s
}

// Registered lists the registered stages by ID.
func Registered() []Spec {
	registry.mu.Lock()
	defer registry.mu.Unlock()
	list := make([]Spec, 0, len(registry.stages))
	for _, s := range registry.stages {
		list = append(list, s)
	}
	slices.SortFunc(list, func(a, b Spec) int { return strings.Compare(a.ID, b.ID) })
	return list
}
