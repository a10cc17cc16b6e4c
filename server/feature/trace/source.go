package trace

import (
	"context"
	"io"
	"time"

	library "github.com/vmihailenco/msgpack/v5"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/msgpack"
	"github.com/troupekeeper/troupe/server/members"
)

// source is a collector's call to one member. It has at most one poll in progress.
type source struct {
	id       messages.ServerID
	results  chan result // has room for the result of that poll
	busy     bool
	retryAt  time.Time
	polledAt time.Time     // the start of the last poll
	took     time.Duration // its duration
	missing  bool          // the reader has been notified

	// These fields belong to the poll in progress. They are nil until the member is called, and after an error.
	polls    *io.PipeWriter
	harvests *msgpack.Stream
	hangUp   context.CancelFunc
}

type result struct {
	harvest
	began time.Time
	took  time.Duration
	err   error
}

// start polls the member in the background.
func (s *source) start(ctx context.Context, calls *members.Calls, a arguments, p poll) {
	s.busy = true
	go func() {
		r := result{began: time.Now()}
		if r.err = s.exchange(ctx, calls, a, p, &r.harvest); r.err != nil {
			s.hangUp()
			s.polls, s.harvests, s.hangUp = nil, nil, nil
		}
		r.took = time.Since(r.began)
		s.results <- r
	}()
}

func (s *source) exchange(ctx context.Context, calls *members.Calls, a arguments, p poll, h *harvest) error {
	if s.hangUp == nil {
		var body *io.PipeReader
		ctx, s.hangUp = context.WithCancel(ctx)
		body, s.polls = io.Pipe()
		context.AfterFunc(ctx, func() { _ = body.Close() })
		response, err := calls.Call(ctx, s.id, traceCall, a, body)
		if err != nil {
			return err
		}
		context.AfterFunc(ctx, func() { _ = response.Close() })
		s.harvests = msgpack.NewStream(response, maxMessageBytes)
	}
	encoded, err := library.Marshal(p)
	if err != nil {
		return err
	}
	// A member that refuses the call never reads the poll. Its error arrives with the response.
	go func(polls io.Writer) { _, _ = polls.Write(encoded) }(s.polls)
	return s.harvests.Decode(h)
}
