package codecs

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/admin/command"
	"github.com/troupekeeper/troupe/server/errcode"
	"github.com/troupekeeper/troupe/server/internal/periodic"
	"github.com/troupekeeper/troupe/server/members"
)

const (
	// callStages is the call of package status that returns stageDigests. Every release that has codecs handles it.
	callStages = "status-stages"

	rolloutInterval = 250 * time.Millisecond
	rolloutTimeout  = 2 * time.Second
)

// stageDigests holds the digests of a member's settings, by stage id and key. It is nil if the member could not verify the caller.
type stageDigests map[string]struct {
	Settings map[string]string `json:"settings"`
}

// watchRollouts publishes whether the voters have this server's unrecorded codecs. Followers do so too, so that the result is ready when
// they become the leader. It returns nil if the server is standalone or has no codec.
func watchRollouts(env *command.Environment) *periodic.Task {
	own, board := Unrecorded(env), custom.BoardOf(env.Runtime) // all of them, because the server has no tree yet
	if len(own) == 0 || !env.Config.Ensemble.Distributed() {
		return nil
	}
	run := func(ctx context.Context) {
		for _, c := range own {
			board.SetCodecRollout(c.ID, rollout(ctx, env, c, board.CodecRollout(c.ID).Lacking))
		}
	}
	for _, c := range own {
		board.SetCodecRollout(c.ID, custom.CodecRollout{Unconfirmed: true})
	}
	return periodic.Start(env.Runtime, periodic.Options{Name: "codec-rollout", Interval: rolloutInterval, Run: run})
}

// rollout queries the voters, unless the codec is recorded. The voter that was lacking it still counts until it responds or has stopped.
func rollout(ctx context.Context, env *command.Environment, c custom.CodecRecord, lacking messages.ServerID) (r custom.CodecRollout) {
	if slices.Contains(Recorded(env), c) {
		return custom.CodecRollout{Unconfirmed: true} // it may be retired at any time
	}
	ctx, cancel := context.WithTimeout(ctx, rolloutTimeout)
	defer cancel()
	paths := map[messages.ServerID]string{} // empty for a member without the codec
	for _, answer := range members.AskAll[stageDigests](ctx, env.Members, callStages, nil) {
		if answer.Value != nil {
			paths[answer.ID] = answer.Value[c.ID].Settings["path"]
		} else if answer.ID == lacking && !errors.Is(answer.Err, errcode.PortClosed) {
			paths[answer.ID] = ""
		}
	}
	s, _ := env.Ensemble()
	if paths[s.ID] == "" {
		return custom.CodecRollout{Unconfirmed: true, Lacking: lacking}
	}
	for _, m := range s.Members.Members {
		if path, responded := paths[m.ID]; m.Role == messages.Participant && path != paths[s.ID] {
			r.Unconfirmed = true
			if responded {
				r.Lacking = m.ID
			}
		}
	}
	return r
}
