package probes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature/extensions"
	"github.com/troupekeeper/troupe/server/members"
)

// StageState is the state of all custom stages of a member. It is empty if they all run, or if the member's release does not report it.
type StageState string

// The states. With StagesStarting and StagesDown, the member would be ready but for a stage.
const (
	StagesStarting StageState = "starting" // a stage has not started yet
	StagesDown     StageState = "down"     // a stage has failed or keeps failing, or a recorded codec is missing
	StagesUntried  StageState = "untried"  // the stages run, but there are others that start only when the member leads
)

// stageProblem returns why a stage does not work although it runs in the given role, or "". The text omits the stage's error, which may
// name nodes.
func (p *Prober) stageProblem(s *custom.Active, role custom.Role) (StageState, string) {
	if !s.RunsOn(role) {
		return "", ""
	}
	stats := p.stageStats(s.ID)
	switch status := stats.Status(); {
	case status.State == "up":
		return "", ""
	case !hasFailed(status, stats.Failures.Load()):
		return StagesStarting, "stage " + s.ID + " is starting"
	}
	return StagesDown, "stage " + s.ID + " has failed; see `troupe status`"
}

// hasFailed reports whether a stage has had a failure other than a mistake. All its mistakes together count as one of the failures.
func hasFailed(status custom.Status, failures int64) bool {
	return status.State == "failed" || status.LastFailureMs != status.LastMistakeMs || failures > 1
}

func (p *Prober) stageStats(id string) *custom.Stats {
	for _, stats := range custom.BoardOf(p.env.Runtime).All() {
		if stats.ID == id {
			return stats
		}
	}
	return &custom.Stats{}
}

// stageState returns the state of this server's stages, and the reason if it is StagesStarting or StagesDown.
func (p *Prober) stageState() (state StageState, reason string) {
	v := p.env.View()
	if v == nil {
		return StagesStarting, "the server is not serving requests"
	}
	if err := p.missingCodec(extensions.MissingCodecs(p.env)); err != nil {
		return StagesDown, err.Error()
	}
	for i := range p.env.Stages {
		s := &p.env.Stages[i]
		_, codec := s.Codec() // its decoding half has called the same constructor
		switch found, text := p.stageProblem(s, v.Role); {
		case found == StagesDown:
			return found, text
		case found == StagesStarting:
			state, reason = found, text
		case s.RunsOn(v.Role) && p.stageStats(s.ID).Status().UnstableUntilMs > p.env.Runtime.Clock.WallMs():
			return StagesDown, "stage " + s.ID + " keeps failing; see `troupe status`"
		case state == "" && v.Role == custom.RoleFollower && s.RunsOn(custom.RoleLeader) && !s.RunsOn(v.Role) && !codec && p.mayLead():
			state = StagesUntried
		}
	}
	return state, reason
}

// mayLead reports whether this server can be elected. A voter with the weight 0 cannot.
func (p *Prober) mayLead() bool {
	s, _ := p.env.Ensemble()
	rule, err := quorum.RuleOf(s.Members)
	return err == nil && rule.MayLead(s.ID)
}

// missingCodec returns an error if the list is not empty, or if a codec cannot decode the stored values.
func (p *Prober) missingCodec(missing []custom.CodecRecord) error {
	if ids := extensions.Undecodable(p.env); len(ids) > 0 {
		return fmt.Errorf("the codec %s cannot decode the stored values; see `troupe status`", ids[0])
	}
	if len(missing) > 0 {
		return fmt.Errorf("the recorded codec %s is missing or has another path; see `troupe help custom-builds`", missing[0].ID)
	}
	return nil
}

// refusal returns an error if a codec is missing, or a stage is down and therefore refuses its operations on all paths. `total` reports
// whether that leaves no request that this server can serve. The leader's hook points do not count: they affect all members' clients alike.
func (p *Prober) refusal() (total bool, err error) {
	// A codec that was recorded after this server's start is being rolled out, because no leader waits for observers. Kubernetes may stop a
	// rollout while old pods are not ready.
	v := p.env.View()
	err = p.missingCodec(extensions.MissingSinceStart(p.env))
	for i := range p.env.Stages {
		s := &p.env.Stages[i]
		if v == nil || s.Policy != custom.Refuse || (s.Place != custom.BeforeRequest && s.Place != custom.BeforeReply) {
			continue
		}
		var f custom.Filter
		if s.Filter != nil {
			f = s.Filter(s.Settings)
		}
		state, text := p.stageProblem(s, v.Role)
		decoder := s.Values && strings.HasSuffix(s.ID, extensions.DecoderSuffix) // it checks the stored values while it starts
		if state == "" || (!decoder && len(f.Paths) > 0 && !slices.Contains(f.Paths, messages.RootPath)) {
			continue
		}
		err = errors.New(text)
		if len(f.Ops) == 0 && (s.Place == custom.BeforeRequest || !s.Values) {
			return true, err
		}
	}
	return false, err
}

// stageReadiness returns an error if clients should avoid this server because of a stage. A server that still serves some requests gives
// way only to a member that serves all, so that a cause which all members share, such as an outside service, leaves them ready.
func (p *Prober) stageReadiness() error {
	total, err := p.refusal()
	if err == nil || total {
		return err
	}
	if p.env.Members == nil || !p.alternative.get(p.hasAlternative) {
		return nil
	}
	return fmt.Errorf("%w. Another member can serve the clients", err)
}

// hasAlternative reports whether another voter is ready, and has no stage that refuses requests. An observer may not run the stage, or
// serve only another site.
func (p *Prober) hasAlternative() bool {
	ctx, cancel := context.WithTimeout(context.Background(), alternativeTimeout)
	defer cancel()
	s, _ := p.env.Ensemble()
	return slices.ContainsFunc(members.AskAll[process](ctx, p.env.Members, processCall, nil), func(other members.Answer[process]) bool {
		m, listed := s.Members.Member(other.ID)
		return listed && m.Role == messages.Participant && other.Err == nil && other.ID != s.ID && other.Value.Ready
	})
}
