package custom

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// Consumer describes a stage that processes each commit at least once, in zxid order, on the leader or standalone server:
//
//	var index = custom.Consumer{
//		ID: "index", Path: "/app",
//		Process: func(ctx context.Context, commits []custom.Commit) error { return send(ctx, commits) },
//	}.Spec()
//
// The server stores the consumer's position in the node /zookeeper/consumers/<id> after each batch, and the next leader continues from
// there. Every member that has the stage retains its log from that position. Clients never wait for a consumer.
//
// A batch has about 1 MiB of data at most, and includes the consumer's own writes below its path. A backlog above 4,096 commits or 8 MiB
// is read from the log. The position also advances within about 10 s after transactions outside the path. Stages at BeforeProposal
// receive the writes of the position, and must not reject them. If the node is deleted, the consumer starts as a new one; if its value is
// invalid, the consumer waits and reports an error.
//
// A snapshot costs the leader one byte for each node of the whole tree, and starts again after a change of leader or a panic. A consumer
// that already has a position keeps it: after adding Snapshot or changing the path on all members, set the position to "snapshot". Let a
// snapshot end before rolling back to a build without Snapshot.
type Consumer struct {
	ID   string // see Spec
	Help string // see Spec
	Path string // default of the key stage.<id>.path, the subtree whose changes are processed; empty means "/"
	Keys []Key  // additional settings; every consumer has the keys path, batch, retainMiB and plainValues
	// PlainValues is the default of the key stage.<id>.plainValues. If that is true, the consumer receives the values that clients read
	// instead of the form that a Codec has stored. A value that cannot be decoded is an error of the consumer.
	PlainValues bool
	// Validate checks the settings when the server starts; see Spec. It may be nil.
	Validate func(Settings) error

	// Snapshot makes a new consumer start with the nodes that its subtree already has; see Commit.SnapshotStart. It receives another
	// snapshot after each Gap, unless the cause is GapSkipped.
	Snapshot bool

	// Process handles the commits. Set either Process or New.
	Process ProcessFunc
	// New returns the ProcessFunc of a consumer that needs settings or other services. It is called whenever this server starts to lead,
	// and again after a failure.
	New func(env *Env) (ProcessFunc, error)
}

// ProcessFunc handles the next commits of a Consumer and may block. Calls on one server never overlap. Returning nil marks all commits
// as done. After an error, the function is called again with the same commits, following a delay that doubles from 100 ms to 30 s. A
// new leader may repeat the last batch, so the function must be idempotent. Each call receives its own copies. See RetryError for a
// longer delay and for partial progress.
//
// The context is canceled when this server stops leading, or when the call has taken longer than stage.<id>.limit (one minute).
type ProcessFunc func(ctx context.Context, commits []Commit) error

// RetryError is an error with which a ProcessFunc controls the next attempt. Only Err is required.
type RetryError struct {
	Err   error
	After time.Duration // minimum delay before the next attempt; at most ten minutes are used
	Done  int           // number of commits at the start of the batch that are done; the next attempt omits them
	// Failed is the number of commits after those that have caused the error, or 0 for all of them. The next attempt receives only these
	// commits, and an admin who skips the batch skips only these.
	Failed int
}

// Error implements error.
func (e *RetryError) Error() string { return fmt.Sprint(e.Err) }

// Unwrap returns Err.
func (e *RetryError) Unwrap() error { return e.Err }

// Commit is a committed transaction that changes the consumer's subtree, the notice of a gap, or a part of a snapshot.
type Commit struct {
	Zxid    messages.Zxid // identifies the commit, and is the same in every delivery; the nodes of a snapshot share one
	TimeMs  int64         // the leader's wall clock, in milliseconds since 1970
	Session messages.SessionID
	Changes []Change // only the changes in the subtree
	// Gap is nil unless transactions are unavailable or undone. The Commit then has no other fields but Zxid, GapCause and Timeline, and is
	// the only one in its batch. A consumer that maintains a copy of the data must read the subtree again, or set Consumer.Snapshot.
	Gap      *Gap
	GapCause GapCause
	// Timeline is the id of the commit's timeline; see Timelines. Zxids increase within a timeline, but a new one may reuse them.
	Timeline messages.Zxid

	// SnapshotStart and SnapshotEnd mark the commits, without changes, that enclose a snapshot. At the start, the consumer must discard its
	// copy, even if an earlier snapshot is incomplete. It then receives a create for each node, parents first, all with the Zxid of the start.
	// The commits that were made meanwhile follow, and may create a node that the copy has, or change or delete one that it lacks. At the end,
	// the copy equals the subtree as of the end's Zxid.
	SnapshotStart, SnapshotEnd bool
}

// Gap is a range of zxids (After, To] whose transactions the consumer does not receive.
type Gap struct{ After, To messages.Zxid }

// GapCause is the reason for a Gap.
type GapCause uint8

// The reasons for a Gap.
const (
	// GapMissing means that the transactions are not in the leader's log: the leader received them as part of a snapshot, or the log
	// exceeded stage.<id>.retainMiB.
	GapMissing GapCause = iota
	// GapRewound means that a restore or `troupe recover` has started a timeline. Commits that the consumer has received may be undone.
	GapRewound
	// GapSkipped means that an admin has skipped commits that the consumer failed to process.
	GapSkipped
)

// String returns "missing", "rewound" or "skipped".
func (c GapCause) String() string {
	switch c {
	case GapRewound:
		return "rewound"
	case GapSkipped:
		return "skipped"
	default:
		return "missing"
	}
}

// ConsumerStatus is the progress of a Consumer, as one member sees it. The leader has the most precise lag, and all errors and gaps.
type ConsumerStatus struct {
	Position messages.Zxid // all commits up to this zxid are done
	// LagTransactions is the number of commits that are waiting. For a backlog that is not in memory it is an estimate that includes
	// transactions outside the subtree.
	LagTransactions int64
	LagMs           int64  // age of the oldest waiting commit
	Errors          int64  // failed attempts since this server started
	LastError       string // why the consumer makes no progress; empty once it has recovered
	LastErrorMs     int64  // wall clock, in milliseconds since 1970; 0 if LastError is empty
	Gaps            int64  // gaps since this server started
	LastGap         Gap
	LastGapCause    GapCause
	LastGapMs       int64 // wall clock, in milliseconds since 1970; 0 if there was no gap
	// FailingFrom and FailingTo are the first and the last commit of the batch that is failing and can be skipped; 0 if there is none.
	FailingFrom, FailingTo messages.Zxid
}

// The keys that every consumer has.
const (
	pathKey   = "path"
	batchKey  = "batch"
	retainKey = "retainMiB"
)

// Spec returns the stage that runs the consumer.
func (c Consumer) Spec() Spec {
	keys := []Key{
		{Name: pathKey, Kind: KeyPath, Default: cmp.Or(c.Path, messages.RootPath), Help: "Root of the subtree whose changes are processed."},
		{
			Name: batchKey, Kind: KeyWhole, Default: "1000", Min: 1, Max: maxQueued, PerMember: true,
			Help: "Maximum number of transactions in one batch.",
		},
		{
			Name: retainKey, Kind: KeyWhole, Default: "4096", Max: 1 << 30, PerMember: true,
			Help: "Maximum size of the old log files, in MiB, that each server retains because they contain unprocessed changes.",
		},
	}
	return Spec{
		ID: c.ID, Help: c.Help, Place: stage.AfterCommit, Roles: []stage.Role{stage.RoleStandalone, stage.RoleLeader},
		Policy: PassOn, Limit: time.Minute, Keys: slices.Concat(keys, c.plainKeys(), c.Keys), Validate: c.Validate,
		New: c.newStage, consumer: &c,
	}
}

func (c *Consumer) check() error {
	switch {
	case (c.Process == nil) == (c.New == nil):
		return errors.New("a Consumer needs either Process or New")
	case c.Path != "" && !messages.ValidPath(c.Path):
		return fmt.Errorf("invalid Path %q: use an absolute path without a trailing slash, such as /app", c.Path)
	}
	for _, k := range c.Keys {
		if slices.Contains([]string{pathKey, batchKey, retainKey}, k.Name) {
			return fmt.Errorf("invalid key name %q: every Consumer already has this key", k.Name)
		}
	}
	return nil
}

func (c *Consumer) newStage(env *Env) (Stage, error) {
	process := c.Process
	if c.New != nil {
		var err error
		if process, err = c.New(env); err != nil {
			return nil, err
		}
	}
	if process == nil {
		return nil, errors.New("the Consumer's New returned a nil function")
	}
	if c.plainKeys() != nil && env.Settings.Bool(plainKey) {
		env.runner.decoder = env
	}
	env.runner.process = process
	return StageFunc(func(batch []Item) []Item { return batch }), nil // consumerPlace passes it no items
}
