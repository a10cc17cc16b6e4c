package peer

import (
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
)

// Effect is something that the machine asks the peer actor to do. The peer actor performs no effect that waits for the disk or
// for another server, because urgent events would wait too.
type Effect interface{ isEffect() }

// Operation is an Effect whose outcome the machine waits for.
type Operation interface {
	Effect
	isOperation()
}

// Target is the receiver of a Send.
type Target uint8

// The receivers of messages.
const (
	Self          Target = iota // the machine, after the events that have already arrived
	Election                    // the election actor
	RoleActor                   // the newest leader or learner actor
	LeaderLink                  // the newest link to a leader
	ZooKeeperLink               // the actor that represents ZooKeeper's leader
	Listeners                   // all client listeners
	RequestStage
	CommitStage
	SyncStage
)

// Effects that deliver a message.
type (
	// Send sends a message. The peer actor adds the addresses and callbacks that the message needs, because the machine has none.
	Send struct {
		To      Target
		Message any
	}
	// After delivers an event to the machine after a delay.
	After struct {
		Delay time.Duration
		Event Event
	}
	// Answer reports the result of a request.
	Answer struct {
		To  func(error)
		Err error
	}
)

// Effects that start and stop actors.
type (
	// StartElection is the Operation that starts the election actor and the listeners for other servers.
	StartElection struct{}
	// StartLeader starts a leader actor and admits learners to it. If InPlace is true, the running pipeline continues, and the peer actor
	// adds its links and its tree's digest to Start.
	StartLeader struct {
		Generation int
		Start      zab.LeaderStart
		InPlace    bool
	}
	// StartLearner starts a learner actor. InPlace is as in StartLeader. Sums is nil unless the learner follows ZooKeeper.
	StartLearner struct {
		Generation int
		Start      zab.LearnerStart
		InPlace    bool
		Observer   bool
		Sums       *zookeeper.Sums
	}
	// RefuseLearners stops admitting learners to the leader actor.
	RefuseLearners struct{}
	// StopRoleActor stops the leader or learner actor.
	StopRoleActor struct{}

	// StartPipeline is the Operation that starts the stages of a role. The peer actor adds what is the same for all pipelines to Env.
	StartPipeline struct {
		Generation int
		Env        stage.Env
	}
	// SwitchPipeline is the Operation that links the running pipeline to a new role.
	SwitchPipeline StartPipeline
	// DeposeStages stops the custom stages that may run only on a leader.
	DeposeStages struct{ Epoch uint32 }
	// StopChildren stops actors, and delivers the event Then when all of them have stopped. It cancels the event of an earlier one.
	StopChildren struct {
		Which Children
		Then  Event
	}
	// KeepLog asks the store to keep the log of the stopping pipeline open for the next role.
	KeepLog struct{}
	// PrepareEpochs writes the files for the epochs after the given one in the background.
	PrepareEpochs struct{ After uint32 }
)

// Children selects the actors that StopChildren stops. The election and the listeners are never among them.
type Children uint8

// The selections of StopChildren.
const (
	AllChildren Children = iota
	AllStages            // the leader actor keeps running
	RoleStages           // the stages of one role only; the event also waits for the role's actor, which is stopped separately
)

// Effects on clients. Only the gate emits them.
type (
	// SetView publishes the running pipeline as the one that serves clients in a generation. Generation 0 withdraws the view.
	SetView struct{ Generation int }
	// AdmitClients connects new clients to the running pipeline.
	AdmitClients struct{ ReadOnly bool }
	// RejectClients gives new clients no session, for the given reason. They may still send four-letter words.
	RejectClients struct {
		Reason          string
		ExceptInProcess bool // the clients in this process, such as services, are admitted
	}
	// SuspendClients keeps the connected clients and new handshakes waiting for a leader.
	SuspendClients struct{ Limits HoldLimits }
)

// Effects on ports and names.
type (
	// UpdatePorts opens the ports of this server's lines, and closes others.
	UpdatePorts struct {
		Lines   []messages.Member // the line that is in effect comes first
		Current messages.Member   // the line in the current membership; the zero value if there is none
		Leading bool              // learners may be connected through ports that are no longer listed
	}
	// ResolveNames keeps the host names in the given lines resolved.
	ResolveNames struct{ Others, Own []messages.Member }
)

// Effects that publish information.
type (
	// ShowStatus publishes the status.
	ShowStatus struct{ Status Status }
	// ShowFollowing publishes how this server follows ZooKeeper. Status may be nil.
	ShowFollowing struct{ Status *zookeeper.Status }
	// ShowRefusal publishes that a link was refused because of the other server's credentials.
	ShowRefusal ServerMet
	// ShowCredentials sets what handshakes present. If Barred is not "", all links are refused for that reason.
	ShowCredentials struct {
		Credentials *messages.Credentials
		Barred      string
	}
	// Ready reports that this server serves clients.
	Ready struct{}
	// Lagging reports that the pipeline of a generation runs without clients, because its data is too old, or starts during a lapse of the
	// lease.
	Lagging struct{ Generation int }
	// Measure records a value. It is a number of milliseconds for a time, and 0 or 1 for a condition.
	Measure struct {
		Metric Metric
		Value  int64
	}
	// Log writes a log line. Fields holds alternating names and values. Lines with the same non-empty Limit share a rate limit.
	Log struct {
		Level   Level
		Message string
		Fields  []any
		Limit   string
	}
	// Unexpected reports an event that no state handles.
	Unexpected struct{ Event Event }
	// Fail reports that this server cannot continue. Fatal is true if the cause is a panic.
	Fail struct {
		Err   error
		Fatal bool
	}
)

// Metric names the field of engine.Metrics that a Measure updates.
type Metric uint8

// The metrics of the peer.
const (
	ElectionTime Metric = iota
	UnavailableTime
	LeaderUnavailableTime
	PipelineRebuilds
	OtherHistory
	DiskFull
)

// Level is the severity of a Log.
type Level uint8

// The levels of log lines.
const (
	Info Level = iota
	Warn
	Error
)

func (Send) isEffect()            {}
func (After) isEffect()           {}
func (Answer) isEffect()          {}
func (StartElection) isEffect()   {}
func (StartLeader) isEffect()     {}
func (StartLearner) isEffect()    {}
func (RefuseLearners) isEffect()  {}
func (StopRoleActor) isEffect()   {}
func (StartPipeline) isEffect()   {}
func (SwitchPipeline) isEffect()  {}
func (DeposeStages) isEffect()    {}
func (StopChildren) isEffect()    {}
func (KeepLog) isEffect()         {}
func (PrepareEpochs) isEffect()   {}
func (SetView) isEffect()         {}
func (AdmitClients) isEffect()    {}
func (RejectClients) isEffect()   {}
func (SuspendClients) isEffect()  {}
func (UpdatePorts) isEffect()     {}
func (ResolveNames) isEffect()    {}
func (ShowStatus) isEffect()      {}
func (ShowFollowing) isEffect()   {}
func (ShowRefusal) isEffect()     {}
func (ShowCredentials) isEffect() {}
func (Ready) isEffect()           {}
func (Lagging) isEffect()         {}
func (Measure) isEffect()         {}
func (Log) isEffect()             {}
func (Unexpected) isEffect()      {}
func (Fail) isEffect()            {}
func (Disk) isEffect()            {}

func (StartElection) isOperation()  {}
func (StartPipeline) isOperation()  {}
func (SwitchPipeline) isOperation() {}
func (Disk) isOperation()           {}

func (o *output) send(to Target, message any)            { o.emit(Send{to, message}) }
func (o *output) after(delay time.Duration, event Event) { o.emit(After{delay, event}) }
func (o *output) answer(to func(error), err error)       { o.emit(Answer{to, err}) }

func (o *output) log(level Level, message string, fields ...any) {
	o.emit(Log{Level: level, Message: message, Fields: fields})
}
