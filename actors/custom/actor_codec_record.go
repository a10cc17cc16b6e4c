package custom

import (
	"errors"
	"fmt"
	"math"
	"slices"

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

// recordCodec records a codec ahead of a write that it has encoded, if necessary. While a voter lacks the codec, it instead rejects a write
// that the existing record does not cover.
func (a *wrapperActor) recordCodec(item *Item) {
	own, ok := a.stage.Codec()
	if !ok {
		return
	}
	lacking := BoardOf(a.env.Runtime).CodecRollout(own.ID).Lacking
	if lacking == 0 {
		a.sendRecord(a.stage.recordRequests(a.env, math.MaxInt64))
		return
	}
	var recorded []CodecRecord
	a.env.Tree.ReadSystem(func(t *tree.Tree) { recorded = RecordedCodecs(t) })
	for _, access := range item.Accesses() {
		covers := func(c CodecRecord) bool { return c.ID == own.ID && access.Within(c.Path) }
		if own.encodes(access) && !slices.ContainsFunc(recorded, covers) {
			item.Reject(messages.ErrSystemError, fmt.Sprintf("server %d is not ready with this codec and the same settings, so the values "+
				"in %s cannot be written until the rolling restart is finished or undone, or that server is removed", lacking, own.Path))
		}
	}
}

// sendRecord passes the writes that record a codec directly to prep.
func (a *wrapperActor) sendRecord(requests []messages.Request) {
	if len(requests) > 0 {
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
