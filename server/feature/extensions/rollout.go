package extensions

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/members"
)

// Every release that has codecs handles these calls.
const (
	callStages  = "status-stages" // of package status; returns stageDigests
	callProcess = "process"       // of package probes; returns health
)

const (
	rolloutInterval = 250 * time.Millisecond
	rolloutTimeout  = 2 * time.Second
)

// stageDigests holds the digests of a member's settings, by stage id and key. It is nil if the member could not verify the caller.
type stageDigests map[string]struct {
	Settings map[string]string `json:"settings"`
}

// health is the report by which troupe roll decides whether to stop at a member.
type health struct {
	Leader messages.ServerID `json:"leader"`
	Ready  bool              `json:"ready"`
	Stages string            `json:"stages"` // empty unless a stage is starting, down or untried
}

// rollout tracks the spread of one codec among the voters.
type rollout struct {
	env   *feature.Env
	codec custom.CodecRecord
	// A voter that was seen without the codec is lacking until it works with it, so also while it restarts or its new build is broken.
	lacking map[messages.ServerID]bool
}

// watchRollouts publishes whether the voters have this server's unrecorded codecs. Followers do so too, so that the result is ready when
// they become the leader. It returns nil if the server is standalone or has no codec.
func watchRollouts(env *feature.Env) *feature.Task {
	own, board := configured(env), custom.BoardOf(env.Runtime)
	if len(own) == 0 || !env.Config.Ensemble.Distributed() {
		return nil
	}
	var rollouts []rollout
	for _, c := range own {
		board.SetCodecRollout(c.ID, custom.CodecRollout{Unconfirmed: true})
		rollouts = append(rollouts, rollout{env: env, codec: c, lacking: map[messages.ServerID]bool{}})
	}
	run := func(ctx context.Context) {
		for _, r := range rollouts {
			board.SetCodecRollout(r.codec.ID, r.poll(ctx))
		}
	}
	return feature.StartTask(env.Runtime, feature.TaskOptions{Name: "codec-rollout", Interval: rolloutInterval, Run: run})
}

// poll queries the voters, unless the codec is recorded.
func (r rollout) poll(ctx context.Context) (state custom.CodecRollout) {
	if slices.Contains(RecordedCodecs(r.env), r.codec) {
		clear(r.lacking)
		return custom.CodecRollout{Unconfirmed: true} // it may be retired at any time
	}
	s, _ := r.env.Ensemble()
	own := query[stageDigests](ctx, r.env, s.ID, callStages)[r.codec.ID].Settings
	state.Unconfirmed = len(s.Members.Members) == 0
	for _, m := range s.Members.Members {
		if m.Role != messages.Participant {
			continue
		}
		if own == nil || !r.confirm(ctx, m.ID, own) {
			state.Unconfirmed = true
		}
		if r.lacking[m.ID] {
			state.Lacking = m.ID
		}
	}
	return state
}

// confirm updates r.lacking for a voter. It reports whether the voter has the same settings, and a rolling restart cannot stop there.
func (r rollout) confirm(ctx context.Context, id messages.ServerID, own map[string]string) bool {
	stages := query[stageDigests](ctx, r.env, id, callStages)
	if stages == nil {
		return false
	}
	if !maps.Equal(stages[r.codec.ID].Settings, own) { // before the first value is stored, only this reveals a mistyped key
		r.lacking[id] = true
		return false
	}
	h := query[health](ctx, r.env, id, callProcess)
	works := h.Ready || (h.Leader == id && h.Stages == "") // a leader with leaderServes=no is never ready
	if works {
		delete(r.lacking, id)
	}
	return works && h.Stages == ""
}

// query returns a member's response to a call, or the zero value if there is none.
func query[T any](ctx context.Context, env *feature.Env, id messages.ServerID, call string) T {
	ctx, cancel := context.WithTimeout(ctx, rolloutTimeout)
	defer cancel()
	response, _ := members.Ask[T](ctx, env.Members, id, call, nil)
	return response
}
