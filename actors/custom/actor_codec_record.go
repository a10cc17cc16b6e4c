package custom

import (
	"errors"
	"math"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// NewCodecGuard is low-level server plumbing. It returns a function that returns and logs why a server must refuse a request for lack of a
// codec, or returns nil. One goroutine at a time may call it. If env is nil, it lacks every codec and logs nothing.
func NewCodecGuard(env *stage.Env) func(*tree.Tree, *messages.Request) *messages.Rejection {
	var g codecGuard
	if env != nil {
		g.stages = activeStages(env)
	}
	return func(t *tree.Tree, r *messages.Request) *messages.Rejection {
		c := g.lacks(t, r)
		if c == nil {
			return nil
		}
		if env != nil {
			engine.Limited(env.Runtime).On(&env.Log, zerolog.ErrorLevel, "missing codec "+c.ID).Msg("refused a request: " + c.Problem())
		}
		return messages.NewRejection(c.ID, c.Problem())
	}
}

func activeStages(env *stage.Env) (list []Active) {
	for _, s := range env.Options.Stages {
		if active, ok := s.(Active); ok {
			list = append(list, active)
		}
	}
	return list
}

// recordCodec records a codec ahead of a write that it has encoded, if it was retired or a full disk has prevented its record.
func (a *wrapperActor) recordCodec() {
	if requests := a.stage.recordRequests(a.env, math.MaxInt64); len(requests) > 0 {
		a.env.System.Root.Send(a.env.Custom.BeforePrep[len(a.env.Custom.BeforePrep)-1], &messages.Requests{Items: requests})
	}
}

// checkCodecs returns an error if the value of a node belongs to a codec that this server lacks.
func (e *Env) checkCodecs(path string) error {
	var recorded []CodecRecord
	e.env.Tree.ReadSystem(func(t *tree.Tree) { recorded = RecordedCodecs(t) })
	for _, c := range recorded {
		if c.encodes(Access{Op: messages.OpGetData, Path: path}) && c.MissingFrom(activeStages(e.env)) {
			return errors.New(c.Problem())
		}
	}
	return nil
}
