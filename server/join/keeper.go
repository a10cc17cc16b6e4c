package join

import (
	"context"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/messages"
)

// Keeper connects a Reconciler to the calls between members.
type Keeper struct {
	*Host
	Seeks       bool            // this server gets itself a place
	Observer    bool            // and doesn't want to vote
	Line        messages.Member // how the others find it
	RemoveAfter time.Duration   // 0: never
}

// Reconciler returns a new reconciler whose requests go through the Host.
func (k *Keeper) Reconciler() *Reconciler {
	return &Reconciler{
		Process: k.Process, Status: k.Status, Log: k.Log, Seeks: k.Seeks, Observer: k.Observer, Line: k.Line,
		RemoveAfter: k.RemoveAfter, BootstrapExpect: k.BootstrapExpect,
		Enter: func(ctx context.Context, r Request, done func(Answer)) {
			ctx, cancel := context.WithTimeout(ctx, requestTimeout)
			defer cancel()
			done(AnswerOf(k.enter(ctx, r)))
		},
		Remove: func(ctx context.Context, id messages.ServerID, c messages.MembershipChange, done func(error)) {
			done(k.removeLost(ctx, id, c))
		},
	}
}

// Run reconciles on the caller's goroutine and the machine's clock until ctx ends. A server uses Reconciler.Start instead.
func (k *Keeper) Run(ctx context.Context) {
	tick := time.NewTicker(reconcileInterval)
	defer tick.Stop()
	r, began := k.Reconciler(), time.Now()
	for {
		select {
		case <-tick.C:
			r.step(ctx, time.Since(began).Milliseconds())
		case <-ctx.Done():
			return
		}
	}
}

// Calm logs what somebody waits for: at once when it is something else, and again each half minute.
type Calm struct {
	text string
	at   int64
}

const calmPause = 30_000

// Say logs a text, if it is time. now is in milliseconds.
func (c *Calm) Say(log *zerolog.Logger, now int64, text string) {
	if text == c.text && now-c.at < calmPause {
		return
	}
	c.text, c.at = text, now
	log.Info().Msg(text)
}
