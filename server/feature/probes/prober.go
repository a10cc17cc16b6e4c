package probes

import (
	"cmp"
	"context"
	"errors"
	"os"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/members"
)

// Controls connect a Prober to its server.
type Controls struct {
	// RecoveryUs returns when a recovery last reported progress, in monotonic microseconds, or 0. It may be nil.
	RecoveryUs func() int64
	// MoveLeader transfers this leader's leadership, and returns when the successor leads.
	MoveLeader func(ctx context.Context, to messages.ServerID) error
	// CheckRestart returns an error if the binary that Restart would execute rejects this server's arguments or configuration.
	CheckRestart func(context.Context) error
	// Restart starts an orderly shutdown, after which the process re-executes its binary. It is nil if the server is embedded.
	Restart func() error
}

// Prober runs the probes of one server. It is safe for concurrent use.
type Prober struct {
	env      *feature.Env
	server   Controls
	started  time.Time     // includes the monotonic clock reading
	timeout  time.Duration // timeout for an actor to process a probe message
	live     shared[[]Check]
	standing shared[standingResult]

	alternative shared[bool] // see hasAlternative
}

// The names of the calls between members.
const (
	standingCall   = "standing"    // handled by the leader; returns Standing
	processCall    = "process"     // returns process
	conditionCall  = "condition"   // returns condition
	restartCall    = "restart"     // takes restartRequest, returns process
	moveLeaderCall = "move-leader" // takes and returns Move
	zxidCall       = "zxid"        // returns the last applied zxid
)

// New creates a server's Prober.
func New(env *feature.Env, server Controls) *Prober {
	return &Prober{env: env, server: server, started: time.Now(), timeout: stageTimeout}
}

// Start adds the routes, and registers the handlers for calls from other members.
func (p *Prober) Start() feature.Parts {
	env := p.env
	members.HandleJSON(env.Members, standingCall, func(ctx context.Context, _ struct{}) (any, error) { return p.asLeader(ctx) })
	members.HandleJSON(env.Members, processCall, func(context.Context, struct{}) (any, error) { return p.process(), nil })
	members.HandleJSON(env.Members, conditionCall, func(context.Context, struct{}) (any, error) { return p.condition(), nil })
	members.HandleJSON(env.Members, restartCall, p.restartSelf)
	members.HandleJSON(env.Members, moveLeaderCall, p.moveLeader)
	members.HandleJSON(env.Members, zxidCall, func(context.Context, struct{}) (any, error) { return p.appliedZxid() })
	return feature.Parts{Routes: []feature.Route{
		{Pattern: "GET /livez", Public: true, Handler: probeHandler("livez", p.Live)},
		{Pattern: "GET /readyz", Public: true, Handler: probeHandler("readyz", p.ReadyAndResponsive)},
		{Pattern: "GET /safe-to-stop", Public: true, Handler: p.safeToStopRoute, Strict: true, Parameters: []string{"member", "wait", "verbose"}},
		env.Handle(GetPlan, feature.Rule{Need: access.Viewer}, p.planRoute),
		env.Handle(RestartMember, feature.Rule{Need: access.Operator, Audit: "restart"}, p.restartRoute),
		env.Handle(TransferLeadership, feature.Rule{Need: access.Operator, Audit: "move_leader"}, p.transferRoute),
	}}
}

// LeaderZxid returns the zxid of the last transaction that this server's leader has applied. A standalone server returns its own.
func (p *Prober) LeaderZxid(ctx context.Context) (messages.Zxid, error) {
	s, member := p.env.Ensemble()
	if !member || s.State == messages.Leading {
		return p.appliedZxid()
	}
	if s.State == messages.Looking || s.FollowsZooKeeper() {
		return 0, errors.New("no member is known to be the leader")
	}
	return members.Ask[messages.Zxid](ctx, p.env.Members, s.Leader, zxidCall, nil)
}

func (p *Prober) appliedZxid() (messages.Zxid, error) {
	if view := p.env.View(); view != nil {
		return view.Tree.LastZxid(), nil
	}
	return 0, errors.New("the server is not serving requests")
}

// process is a member's report about itself.
type process struct {
	StartedMs int64             `json:"started_ms"` // Unix time
	UptimeMs  int64             `json:"uptime_ms"`
	Release   string            `json:"release"`
	Commit    string            `json:"commit"` // empty if the binary has no commit information
	Leader    messages.ServerID `json:"leader"` // its leader (itself on the leader), or 0 if it has none
	Ready     bool              `json:"ready"`
	NotReady  string            `json:"not_ready,omitempty"` // the reason, if it is not ready
	Host      string            `json:"host,omitempty"`      // the machine's host name
	Client    string            `json:"client,omitempty"`    // the address that it listens on for clients

	Stages StageState `json:"stages,omitempty"`
}

func (p *Prober) process() process {
	x := process{
		StartedMs: p.started.UnixMilli(), UptimeMs: max(time.Since(p.started).Milliseconds(), 1),
		Release: p.env.Build.Version, Commit: p.env.Build.Commit,
	}
	x.Host, _ = os.Hostname() // empty on failure
	x.Client = p.env.ClientAddress()
	if s, member := p.env.Ensemble(); member && s.State != messages.Looking {
		x.Leader = s.Leader
	}
	runsStages := true
	for _, c := range p.Ready() {
		if c.Err != nil {
			x.NotReady = cmp.Or(x.NotReady, c.Err.Error())
			runsStages = runsStages && errors.Is(c.Err, errLeaderNotServing)
		}
	}
	if runsStages {
		state, reason := p.stageState()
		x.Stages, x.NotReady = state, cmp.Or(reason, x.NotReady)
	}
	x.Ready = x.NotReady == "" // any release of troupe roll therefore stops at a stage that is down
	return x
}

func (p *Prober) processes(ctx context.Context) []members.Answer[process] {
	ctx, cancel := context.WithTimeout(ctx, processTimeout)
	defer cancel()
	return members.AskAll[process](ctx, p.env.Members, processCall, nil)
}
