package members

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/troupekeeper/troupe/cluster/call"
	"github.com/troupekeeper/troupe/messages"
)

const (
	partBytes  = 256 << 10 // of one part at most
	partsAhead = 8         // on the way before the other side has taken one
)

// stream is one end of a call for goroutines: what the other side says is read from it, and what is written to it the other side
// reads.
type stream struct {
	ctx    context.Context //nolint:containedctx // it is the life of the call
	cancel context.CancelCauseFunc
	who    string // the other side
	called bool   // by this side, which ends the call when it has read the answer

	begun   chan struct{} // closed when voice may be used
	voice   call.Voice
	in      chan *messages.CallPart
	credits chan struct{}
	once    sync.Once

	part *messages.CallPart // that is being read
	err  error              // all later reads give it
}

func newStream(ctx context.Context, who string) *stream {
	s := &stream{
		who: who, begun: make(chan struct{}), in: make(chan *messages.CallPart, partsAhead+1), credits: make(chan struct{}, partsAhead),
	}
	s.ctx, s.cancel = context.WithCancelCause(ctx)
	for range partsAhead {
		s.credits <- struct{}{}
	}
	context.AfterFunc(s.ctx, s.hangUp)
	return s
}

// Begun implements call.Party, as the next three do.
func (s *stream) Begun(v call.Voice) {
	s.voice = v
	close(s.begun)
	if s.ctx.Err() != nil {
		s.hangUp()
	}
}

// Part takes a part. More than were allowed end the call.
func (s *stream) Part(p *messages.CallPart) {
	select {
	case s.in <- p:
	default:
		s.cancel(fmt.Errorf("%s sends more than it may", s.who))
	}
}

// Credit lets this side send more.
func (s *stream) Credit(parts uint32) {
	for range min(parts, partsAhead) {
		select {
		case s.credits <- struct{}{}:
		default:
			return
		}
	}
}

// earlierReleases are parts of what releases without calls say of the link for one: to a member, to whoever is there, and from a server
// that has no id yet.
var earlierReleases = []string{"unknown purpose", "looks for server 0,", "a server without an id"}

// Ended ends reading and writing, once what has come is read.
func (s *stream) Ended(reason string) {
	if slices.ContainsFunc(earlierReleases, func(text string) bool { return strings.Contains(reason, text) }) {
		s.cancel(fmt.Errorf("%s: %w", s.who, ErrEarlierRelease))
		return
	}
	s.cancel(fmt.Errorf("%s: %s", s.who, reason))
}

// hangUp tells the other side that nobody listens any more.
func (s *stream) hangUp() {
	select {
	case <-s.begun:
		s.once.Do(func() { s.voice.End("the call is over") })
	default: // Begun does it
	}
}

// Read implements io.Reader.
func (s *stream) Read(b []byte) (int, error) {
	for s.err == nil && (s.part == nil || len(s.part.Bytes) == 0) {
		s.next()
	}
	if s.err != nil {
		return 0, s.err
	}
	n := copy(b, s.part.Bytes)
	s.part.Bytes = s.part.Bytes[n:]
	return n, nil
}

// next goes on to the next part, when all of the present one is read.
func (s *stream) next() {
	if s.part != nil && s.part.Last {
		s.err = io.EOF
		if text := s.part.Failure; strings.HasPrefix(text, noHandler) {
			s.err = fmt.Errorf("%s: %w", s.who, ErrEarlierRelease)
		} else if text == ErrNotJoined.Error() {
			s.err = fmt.Errorf("%s: %w", s.who, ErrNotJoined)
		} else if text != "" {
			s.err = fmt.Errorf("%s: %s", s.who, text)
		}
		if s.called {
			s.cancel(s.err)
		}
		return
	}
	select {
	case s.part = <-s.in:
	default:
		select {
		case s.part = <-s.in:
		case <-s.ctx.Done():
			select {
			case s.part = <-s.in: // it came before the end
			default:
				s.err = context.Cause(s.ctx)
				return
			}
		}
	}
	if !s.part.Last {
		s.voice.Credit(1)
	}
}

// Write implements io.Writer. It waits until the other side has read most of what was written before.
func (s *stream) Write(b []byte) (n int, err error) {
	for len(b) > 0 {
		piece := b[:min(len(b), partBytes)]
		if err := s.say(&messages.CallPart{Bytes: append([]byte(nil), piece...)}); err != nil {
			return n, err
		}
		n += len(piece)
		b = b[len(piece):]
	}
	return n, nil
}

func (s *stream) say(p *messages.CallPart) error {
	select {
	case <-s.begun:
	case <-s.ctx.Done():
		return context.Cause(s.ctx)
	}
	select {
	case <-s.credits:
	case <-s.ctx.Done():
		return context.Cause(s.ctx)
	}
	s.voice.Part(p)
	return nil
}

// finish ends what this side says.
func (s *stream) finish(err error) {
	last := &messages.CallPart{Last: true}
	if err != nil {
		last.Failure = err.Error()
	}
	_ = s.say(last) // who doesn't listen has gone
}

// send is a caller's body.
func (s *stream) send(body io.Reader) {
	var err error
	if body != nil {
		_, err = io.CopyBuffer(struct{ io.Writer }{s}, body, make([]byte, partBytes))
	}
	s.finish(err)
}

var errClosed = errors.New("the answer was closed")

// Close ends the call. What the other side has not said yet is lost.
func (s *stream) Close() error {
	s.cancel(errClosed)
	return nil
}
