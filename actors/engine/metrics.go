package engine

import (
	"math"
	"reflect"
	"sync/atomic"

	"github.com/troupekeeper/troupe/actors/engine/metric"
	"github.com/troupekeeper/troupe/actors/engine/timeline"
	"github.com/troupekeeper/troupe/messages"
)

// What Metrics consist of.
type (
	// Counter only rises, except when an operator resets it.
	Counter = metric.Counter
	// CounterSet has a Counter for each name that was counted.
	CounterSet = metric.CounterSet
	// Summary keeps minimum, maximum, sum, count and percentiles of observed values.
	Summary = metric.Summary
	// SummarySet has a Summary for each key.
	SummarySet = metric.SummarySet
	// SummaryValues is the state of a Summary at one moment.
	SummaryValues = metric.SummaryValues
)

// Metrics is what the actors measure. The server's metrics page and its four-letter words read it. Times are in
// microseconds unless the name says otherwise.
type Metrics struct {
	StageMetrics
	Timeline timeline.Timeline // of writes
	Busy     metric.BusyTimes  // of actors
	Jobs     Jobs

	// PathObserver, if not nil, is called for each answered operation and each watch event. It is called concurrently, on the path of
	// requests, and must not block.
	PathObserver atomic.Pointer[func(PathTraffic)]
	// NewConnObserver and StepObserver are set while a trace needs them.
	NewConnObserver atomic.Pointer[func(*ConnStats) ConnObserver]
	StepObserver    atomic.Pointer[StepObserver]
	// QuotaObserver, if not nil, is called with the path of a hard quota for each write that it rejects. It must not block.
	QuotaObserver atomic.Pointer[func(root string)]
	// ClientObserver, if not nil, is called by Notify. It is called concurrently, also under the tree's lock, and must not block.
	ClientObserver atomic.Pointer[func(ClientEvent)]

	ConnsClosed    [messages.EndReasons]Counter
	SessionsEnded  [messages.EndStage + 1]Counter // each is counted on one server: that of the client, or the one that has decided the end
	Errors         ErrorCounters
	PauseTime      Summary      // lateness of a periodic timer
	PausedUs       Counter      // total time for which the process did not get a CPU, without short delays
	LongestPauseMs atomic.Int64 // upper bound for the pauses that the status reports at the moment, or 0 if it reports none

	PacketsReceived, PacketsSent     Counter
	BytesReceived, BytesSent         Counter
	ConnRequests, ConnRejected       Counter // sessions asked for; connections rejected
	ConnRevalidate                   Counter // … that exist already, asked by clients
	Revalidate                       Counter // … asked by learners for their clients
	ConnDropped                      Counter // connections that the other side has ended, or that broke
	SessionlessExpired               Counter
	HandshakesFailed                 Counter // of TLS, with clients
	HandshakesExceeded               Counter // … that gave way to others
	StaleSessionsExpired             Counter
	LoginMissing                     Counter
	AuthFailed                       Counter
	InsecureAdmin                    Counter // connections without TLS to an admin port that speaks it, too
	EnsembleAuthSuccess              Counter // clients that named this ensemble (scheme "ensemble"), …
	EnsembleAuthFail                 Counter // … another one, …
	EnsembleAuthSkip                 Counter // … or none
	BadFrames, BadRecords            Counter
	Commits, Proposals               Counter
	CommitsDecided                   Counter // of them, as the leader or alone
	OtherHistory                     Counter // leaders whose data is not this server's under the same zxid
	QuitLeading                      Counter // terms of this leader that ended before a quorum had come
	BackupsLimited, RestoresLimited  Counter // ZooKeeper's commands snapshot and restore that came too soon
	RestoreErrors                    Counter // of that command restore
	LearnerProposals                 Counter // proposals that a follower has got from its leader
	LearnerCommits                   Counter // committed transactions that a learner has heard of
	DiffSyncs, SnapSyncs             Counter // learners that this leader has sent transactions, or a snapshot
	PrepRequests                     Counter // writes that have reached prep
	Snapshots, SnapshotErrors        Counter
	FsyncSlow                        Counter
	OutstandingQueued                Counter // changes that entered prep's overlay
	OutstandingRemoved               Counter
	ThrottleWaits                    Counter // connections that had to stop reading
	RequestStalls                    Counter // batches of requests that had to wait before a full pipeline
	StaleRequests, StaleDropped      Counter // stale requests that went on; that were dropped before the pipeline
	LargeRejected                    Counter // large requests that didn't fit, and whose connections were closed
	Oversized                        Counter // requests above the size limit
	LimitWaits                       Counter // completed waits of connections for a client limit
	ThrottledOps                     Counter // requests answered with ErrThrottledOp
	QuotaExceeded                    Counter
	QuotaRejected                    CounterSet // writes beyond a hard quota, by the first name of their paths
	Ops                              OpCounters
	TTLNodesCreated, TTLNodesDeleted Counter
	ContainersDeleted                Counter
	WatchBytes                       Counter
	Unexpected, Panics, DeadLetters  Counter
	PrivateStops                     Counter // by failure class: stopped, …
	ActorRestarts                    Counter // … restarted, …
	PipelineRebuilds                 Counter // … all stages restarted from disk

	ReadLatency, UpdateLatency Summary
	Latency                    Summary // of all requests
	FsyncTime                  Summary
	SyncBatch                  Summary // transactions per fsync
	SnapshotTime               Summary // milliseconds
	RestoreTime                Summary // … of ZooKeeper's command restore
	NodeCreatedWatches         Summary
	NodeDeletedWatches         Summary
	NodeChangedWatches         Summary
	NodeChildrenWatches        Summary
	PrepQueue                  Summary
	PrepTime                   Summary    // of a request
	ElectionTime               Summary    // milliseconds, as the following
	FollowerSyncTime           Summary    // to get the leader's history as a follower …
	ObserverSyncTime           Summary    // … or an observer
	ProposalLatency            Summary    // from the making of a transaction until a follower has it, …
	ProposalAckLatency         Summary    // … until a server acknowledges it, …
	QuorumAckLatency           Summary    // … until a quorum has, on the leader, …
	CommitPropagation          Summary    // … until a learner hears that it is committed, …
	PropagationLatency         Summary    // … until it is in a server's tree
	AckLatency                 SummarySet // … until a server acknowledges it, as the leader sees it, by server
	LearnerPackets             SummarySet // messages that waited together to be written to a learner, by server
	LearnerPacketTime          SummarySet // microseconds that they have waited
	SnapsInFlight              Summary    // learners that are sent a snapshot, whenever that changes …
	DiffsInFlight              Summary    // … or transactions
	UnavailableTime            Summary    // milliseconds without a role that serves clients, …
	LeaderUnavailableTime      Summary    // … of a server that led then
	TokenDeficit               Summary    // tokens missing in the bucket for new connections after each one
	ThrottleQueue              Summary    // time of requests before the pipeline, where their number is limited
	LastResponseSize           atomic.Int64
	MinResponseSize            atomic.Int64
	MaxResponseSize            atomic.Int64
	LastProposalSize           atomic.Int64 // bytes, as the following two; -1 before the first
	MinProposalSize            atomic.Int64
	MaxProposalSize            atomic.Int64
	StartLoadMs, StartReplayMs atomic.Int64
	StartReplayed              atomic.Int64
	LastFsync                  LastFsync
	WritesRejectedDisk         Counter
	WritesRejectedMemory       Counter
	DiskFull                   atomic.Bool
	LocalSessions              atomic.Int64 // how many there are at the moment
	dropProbability            atomic.Uint64
}

// OpCounters counts the answered requests of this server's clients for each of ZooKeeper's operations.
type OpCounters [messages.OpWhoAmI - messages.OpCloseSession + 1]Counter

// Of returns the counter of an operation, which must be in the range from OpCloseSession to OpWhoAmI.
func (c *OpCounters) Of(op messages.OpCode) *Counter { return &c[op-messages.OpCloseSession] }

// DropProbability is that with which clients who ask for a session are turned away at random (connection_throttle_freeze_time).
func (m *Metrics) DropProbability() float64 { return math.Float64frombits(m.dropProbability.Load()) }

// SetDropProbability notes it.
func (m *Metrics) SetDropProbability(p float64) { m.dropProbability.Store(math.Float64bits(p)) }

// newMetrics makes an empty set.
func newMetrics() *Metrics {
	m := &Metrics{}
	m.LastResponseSize.Store(-1)
	m.MinResponseSize.Store(-1)
	m.MaxResponseSize.Store(-1)
	m.resetProposals()
	return m
}

func (m *Metrics) resetProposals() {
	m.LastProposalSize.Store(-1)
	m.MinProposalSize.Store(-1)
	m.MaxProposalSize.Store(-1)
}

// ProposalSize notes the size of a leader's proposal. One actor at a time calls it.
func (m *Metrics) ProposalSize(size int64) {
	m.LastProposalSize.Store(size)
	if low := m.MinProposalSize.Load(); low < 0 || size < low {
		m.MinProposalSize.Store(size)
	}
	if size > m.MaxProposalSize.Load() {
		m.MaxProposalSize.Store(size)
	}
}

// ResponseSize notes the size of a reply that carries data.
func (m *Metrics) ResponseSize(size int64) {
	m.LastResponseSize.Store(size)
	if low := m.MinResponseSize.Load(); low < 0 || size < low {
		m.MinResponseSize.Store(size)
	}
	if size > m.MaxResponseSize.Load() {
		m.MaxResponseSize.Store(size)
	}
}

// ResetServer is the effect of the four-letter word srst.
func (m *Metrics) ResetServer() {
	m.PacketsReceived.Store(0)
	m.PacketsSent.Store(0)
	m.FsyncSlow.Store(0)
	m.Latency.Reset()
	m.ReadLatency.Reset()
	m.UpdateLatency.Reset()
	m.LastResponseSize.Store(-1)
	m.MinResponseSize.Store(-1)
	m.MaxResponseSize.Store(-1)
	m.resetProposals()
}

// StageMetrics are what the stages of a pipeline measure of themselves. ZooKeeper has a name for each (server/admin/words). Times are
// in microseconds, numbers are those of one batch unless the comment says otherwise.
type StageMetrics struct {
	PrepQueueTime Summary // of a request, from the stage before until prep looks at it
	PrepCloseTime Summary // to list what ends with a session
	ProposeTime   Summary // to hand proposals on

	SyncQueue     Summary // transactions that waited for the disk together
	SyncQueueTime Summary // of a transaction, until it is written
	SyncTime      Summary // to write it, without the fsync
	SyncTotalTime Summary // until it is durable

	CommitTime        Summary // of a batch in the commit stage
	CommitWritesTime  Summary // of its transactions
	ReadsQueued       Summary // reads that were in the stage
	WritesQueued      Summary // requests of this server's clients that waited for their outcome
	CommitsQueued     Summary // transactions
	ReadsPassed       Summary // reads that had nothing to wait for
	SessionsWaiting   Summary // sessions with a request in flight, at the outcome of each
	SessionQueue      Summary // length of a session's queue, whenever it changes
	SessionsReleased  Summary // sessions whose requests got their outcome
	ReadsReleased     Summary // reads that had waited for those
	ReadsBehindWrite  Summary // of them, behind each write
	ReadCommitTime    Summary // of a read in the stage
	WriteCommitTime   Summary // of a write of this server's clients, its way to the quorum included
	LocalCommitTime   Summary // of a transaction since it is committed: of this server's clients …
	ForeignCommitTime Summary // … or others'

	ReadFinalTime   Summary // to answer a read; where reads and writes come together they share the time
	WriteFinalTime  Summary // to apply and answer a write
	NamespaceReads  SummarySet
	NamespaceWrites SummarySet // bytes of path and data of each request, by the first name of its path
	StaleReplies    Counter    // requests whose clients had gone when it was their turn

	LearnerQueue Summary // requests that reached a learner's request stage together
}

// BeginPeriod lets Summary.Recent forget what is older than the last period. It is called every PeriodSeconds.
func (m *Metrics) BeginPeriod() { beginPeriods(reflect.ValueOf(m).Elem()) }

// PeriodSeconds is how long a period lasts.
const PeriodSeconds = 300

func beginPeriods(v reflect.Value) {
	for i := range v.NumField() {
		if !v.Type().Field(i).IsExported() {
			continue
		}
		switch f := v.Field(i).Addr().Interface().(type) {
		case *Summary:
			f.BeginPeriod()
		case *SummarySet:
			for _, s := range f.Each() {
				s.BeginPeriod()
			}
		case *StageMetrics:
			beginPeriods(v.Field(i))
		case *timeline.Timeline:
			f.BeginPeriod()
		}
	}
}

// WatchSummary returns the summary that counts how many watches one event fires.
func (m *Metrics) WatchSummary(e messages.EventType) *Summary {
	switch e {
	case messages.EventNodeCreated:
		return &m.NodeCreatedWatches
	case messages.EventNodeDeleted:
		return &m.NodeDeletedWatches
	case messages.EventNodeDataChanged:
		return &m.NodeChangedWatches
	}
	return &m.NodeChildrenWatches
}
