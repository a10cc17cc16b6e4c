package zab

import (
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
)

func hasMessage[T any](sent []any) bool {
	return slices.ContainsFunc(sent, func(msg any) bool { _, ok := msg.(T); return ok })
}

// A learner that has missed proposals may finish storing its snapshot, but must never be told that it is up to date.
func TestLearnerIsDroppedAfterItsProposalsWereDiscarded(t *testing.T) {
	const size = 1 << 20
	proposals := link.Packed{Frames: make([]byte, size)}
	for name, c := range map[string]struct {
		before, after int // batches before and after the learner has stored the history
		dropped       bool
	}{
		"at the limit":                {heldLimit / size, 0, false},
		"overflow during the sync":    {heldLimit/size + 1, 0, true},
		"overflow after it is stored": {1, heldLimit / size, true},
	} {
		env := &Environment{Runtime: engine.NewRuntime(engine.World{Clock: actortest.NewClock()})}
		handler := &manualContext{actor: &learnerHandlerActor{env: env, server: 2}}
		handler.deliver(slices.Repeat([]any{proposals}, c.before)...)
		if len(handler.sent) > 0 {
			t.Errorf("%s: sent a %T before the learner had stored the history", name, handler.sent[0])
		}
		handler.deliver(&messages.NewLeaderAck{})
		handler.deliver(slices.Repeat([]any{proposals}, c.after)...)
		handler.deliver(&LearnerReady{})
		closed, upToDate := hasMessage[link.Close](handler.sent), hasMessage[*messages.UpToDate](handler.sent)
		if closed != c.dropped || upToDate == c.dropped || hasMessage[link.Packed](handler.sent) == c.dropped {
			t.Errorf("%s: closed is %v and up to date is %v, want dropped to be %v", name, closed, upToDate, c.dropped)
		}
	}
}

func TestLearnerOfAnUnsupportedReleaseIsDropped(t *testing.T) {
	const withoutAccess = messages.FeatureSeen | messages.FeatureKeeperRelease | messages.FeatureSubtrees
	for own, want := range map[messages.Features]any{
		withoutAccess | messages.FeatureSubtreeAccess: nil,
		withoutAccess: link.Close{Reason: messages.UnsupportedRelease(2, "").Error()},
	} {
		env := &Environment{Runtime: engine.NewRuntime(engine.World{Clock: actortest.NewClock()})}
		handler := &manualContext{actor: &learnerHandlerActor{env: env, server: 2}}
		handler.deliver(&messages.MemberFeatures{Own: own})
		dropped := want != nil
		if hasMessage[learnerGone](handler.sent) != dropped || hasMessage[fromLearner](handler.sent) == dropped {
			t.Errorf("features %d: sent %v, want dropped to be %v", own, handler.sent, dropped)
		} else if dropped && handler.sent[0] != want {
			t.Errorf("features %d: sent %v, want %v", own, handler.sent[0], want)
		}
	}
}
