package status

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// Stage is a pipeline stage that is enabled on a server.
type Stage struct {
	ID      string   `json:"id"`
	Version string   `json:"version"` // empty if the stage declares none
	Place   string   `json:"place"`   // the hook point
	Policy  string   `json:"policy"`  // refuse or pass
	Roles   []string `json:"roles"`   // the roles in which it runs
	// Enforcing is true if the stage can keep a request from succeeding, so that all members must run it alike.
	Enforcing bool `json:"enforcing"`

	// State is starting, up, off (the stage does not run in the server's current role), failed, stuck (a call has not returned), or
	// unstable (it is running, but has failed repeatedly).
	State    string `json:"state"`
	Failures int64  `json:"failures"` // since the server started
	// NeverStarted means that every attempt to start the stage has failed, even if it is off in the server's current role.
	NeverStarted bool `json:"never_started,omitempty"`
	// LastMistake is when the server last found a rule or call of the stage to have no effect.
	LastMistake *time.Time `json:"last_mistake,omitempty"`
	// LastError is the cause of the last failure, or a consumer's current error. It is set only in a Report. A caller that is not an
	// admin gets a placeholder.
	LastError string `json:"last_error,omitempty"`

	Consumer *Consumer `json:"consumer"` // null unless it is a durable consumer

	settings map[string]string // see stageDetails; nil if unknown
}

// Consumer is the progress of a durable consumer. Only the member that runs the consumer reports its lag and errors.
type Consumer struct {
	Lag        int64      `json:"lag"`         // commits that it has not processed yet
	LagSeconds int64      `json:"lag_seconds"` // age of the oldest of them
	Failing    bool       `json:"failing"`     // its last attempt returned an error, and it is retrying
	Gaps       int64      `json:"gaps"`        // how often it has missed transactions since the server started
	LastGap    *time.Time `json:"last_gap"`    // null if there was none

	LastGapCause string `json:"last_gap_cause,omitempty"` // missing, rewound or skipped
	FailingTo    string `json:"failing_to,omitempty"`     // the last zxid of the failing batch, if an admin can skip it
}

// The values of Stage.State that this package checks.
const (
	stageUp       = "up"
	stageOff      = "off"
	stageFailed   = "failed"
	stageStuck    = "stuck"
	stageUnstable = "unstable"
)

// stageDetails is the part of a stage's status that a server sends only to verified members. An error can name nodes, and a short
// secret can be guessed from its digest.
type stageDetails struct {
	LastError string            `json:"last_error"`
	Settings  map[string]string `json:"settings"` // the digest of each shared setting, by key name
}

// describeStage returns the properties of a stage that do not change while the server runs.
func describeStage(spec *custom.Spec) Stage {
	s := Stage{ID: spec.ID, Version: spec.Version, Place: spec.Place.String(), Policy: spec.Policy.String(), State: stageOff}
	// A stage at BeforeReply sees a write only after it is applied. It counts only if its policy marks it as a rule.
	s.Enforcing = spec.Place != custom.AfterCommit && spec.Place != custom.Service &&
		(spec.Place != custom.BeforeReply || spec.Policy == custom.Refuse)
	s.Roles = []string{}
	for _, r := range []custom.Role{custom.RoleStandalone, custom.RoleLeader, custom.RoleFollower, custom.RoleObserver, custom.RoleReadOnly} {
		if spec.RunsOn(r) {
			s.Roles = append(s.Roles, r.String())
		}
	}
	return s
}

// stages returns this server's stages in the configured order, including those that have not run yet because it has never led.
func (c *Collector) stages() ([]Stage, map[string]stageDetails) {
	list, details := []Stage{}, map[string]stageDetails{}
	board, now := custom.BoardOf(c.env.Runtime).All(), c.env.Runtime.Clock.WallMs()
	for i := range c.env.Stages {
		active := &c.env.Stages[i]
		s := describeStage(&active.Spec)
		d := stageDetails{Settings: map[string]string{}}
		for name, value := range active.SharedSettings() {
			sum := sha256.Sum256([]byte(active.ID + "." + name + "=" + value))
			d.Settings[name] = hex.EncodeToString(sum[:8])
		}
		if at := slices.IndexFunc(board, func(b *custom.Stats) bool { return b.ID == active.ID }); at >= 0 {
			status := board[at].Status()
			s.State, s.Failures = stageState(&status, now), board[at].Failures.Load()
			s.NeverStarted = status.NeverStarted
			if status.LastMistakeMs != 0 {
				s.LastMistake = new(time.UnixMilli(status.LastMistakeMs).UTC())
			}
			cause := status.LastFailure
			if s.Consumer = consumerOf(&status); s.Consumer != nil && s.Consumer.Failing && !s.broken() {
				cause = status.Consumer.LastError
			}
			d.LastError = withoutSecretSettings(access.SecretsOfCodecs(c.env.Stages).HideValues(cause), active)
		}
		list, details[s.ID] = append(list, s), d
	}
	return list, details
}

// consumerOf returns the progress of a durable consumer, or nil for any other stage.
func consumerOf(s *custom.Status) *Consumer {
	progress := s.Consumer
	if progress == nil {
		return nil
	}
	c := &Consumer{Gaps: progress.Gaps}
	if progress.LastGapMs != 0 {
		c.LastGap = new(time.UnixMilli(progress.LastGapMs).UTC())
		c.LastGapCause = progress.LastGapCause.String()
	}
	if progress.FailingTo != 0 {
		c.FailingTo = progress.FailingTo.String()
	}
	if s.State != stageOff {
		c.Lag, c.LagSeconds, c.Failing = progress.LagTransactions, progress.LagMs/1000, progress.LastError != ""
	}
	return c
}

// withoutSecretSettings masks the values of a stage's secret settings in a text, and anything else that looks like a password.
func withoutSecretSettings(text string, stage *custom.Active) string {
	for _, k := range stage.Keys {
		if probe := k.Name + "=x"; k.Kind == custom.KeyText && config.HideSecrets(probe) != probe && stage.Settings.Text(k.Name) != "" {
			text = strings.ReplaceAll(text, stage.Settings.Text(k.Name), "***")
		}
	}
	return config.HideSecrets(text)
}

func stageState(s *custom.Status, nowMs int64) string {
	switch {
	case s.State == stageOff:
		return stageOff
	case s.Hangs:
		return stageStuck
	case s.State != stageFailed && nowMs < s.UnstableUntilMs:
		return stageUnstable
	}
	return s.State
}

// broken reports whether the stage is not doing its work because of failures.
func (s *Stage) broken() bool {
	return s.State == stageFailed || s.State == stageStuck || s.State == stageUnstable
}

// runsAs reports whether the stage runs on a server in the given state.
func (s *Stage) runsAs(state State) bool { return slices.Contains(s.Roles, string(state)) }

// appliesTo reports whether the stage runs in any role that the member can have without a reconfiguration.
func (s *Stage) appliesTo(m *Member) bool {
	if m.Role == messages.Observer.String() {
		return s.runsAs(Observer) || s.runsAs(ReadOnly)
	}
	return s.runsAs(Leader) || s.runsAs(Follower) || s.runsAs(ReadOnly)
}

// stage returns the server's stage with the given id, or nil.
func (f *Facts) stage(id string) *Stage {
	if i := slices.IndexFunc(f.Stages, func(s Stage) bool { return s.ID == id }); i >= 0 {
		return &f.Stages[i]
	}
	return nil
}

// singleton reports whether the stage follows the commits on the leader alone, as a durable consumer does, or is a service there.
func (s *Stage) singleton() bool {
	return (s.Place == custom.AfterCommit.String() || s.Place == custom.Service.String()) && s.runsAs(Leader) && !s.runsAs(Follower)
}
