package join

import (
	"context"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// Keeper connects a Reconciler to the calls between members.
type Keeper struct {
	*Host
	Seeks       bool            // this server requests admission whenever it is not a member
	Observer    bool            // it does not want to become a voter
	Line        messages.Member // its membership entry
	RemoveAfter time.Duration   // 0 disables automatic removal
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

// Calm logs the reasons why a server is waiting, through an engine.LimitedLogger. It logs a new message immediately and repeats an
// unchanged message every 30 seconds.
type Calm struct {
	text    string
	now     int64
	limiter *engine.LimitedLogger
}

const repeatInterval = 30 * time.Second

// Say logs text unless it was logged recently. now is in milliseconds.
func (c *Calm) Say(log *zerolog.Logger, now int64, text string) {
	c.now = now
	// A limiter treats messages as equal if they differ only after a colon, so each new message needs a new limiter.
	if c.limiter == nil || text != c.text {
		c.text, c.limiter = text, engine.NewLimitedLogger(*log, 1, repeatInterval, func() time.Time { return time.UnixMilli(c.now) })
	}
	c.limiter.On(log, zerolog.InfoLevel, text).Msg(text)
}
