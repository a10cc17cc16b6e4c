package members

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"

	"github.com/troupekeeper/troupe/cluster/call"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
)

const (
	partBytes  = 256 << 10 // maximum size of one part
	partsAhead = 8         // parts that may be in flight before the receiver has consumed one
)

// stream is one end of a call. It reads the data that the peer sends and writes data to the peer.
type stream struct {
	ctx    context.Context //nolint:containedctx // it is the lifetime of the call
	cancel context.CancelCauseFunc
	peer   string // describes the peer in errors
	called bool   // this side made the call, and ends it after reading the response

	begun   chan struct{} // closed once voice is set
	voice   call.Voice
	in      chan *messages.CallPart
	credits chan struct{}
	once    sync.Once

	part *messages.CallPart // the part being read
	code errcode.Code       // of the failure in the last part
	err  error              // returned by all later reads
}

func newStream(ctx context.Context, peer string) *stream {
	s := &stream{
		peer: peer, begun: make(chan struct{}), in: make(chan *messages.CallPart, partsAhead+1), credits: make(chan struct{}, partsAhead),
	}
	s.ctx, s.cancel = context.WithCancelCause(ctx)
	for range partsAhead {
		s.credits <- struct{}{}
	}
	context.AfterFunc(s.ctx, s.hangUp)
	return s
}

// Begun implements call.Party, as do the methods Part, Credit and Ended.
func (s *stream) Begun(v call.Voice) {
	s.voice = v
	close(s.begun)
	if s.ctx.Err() != nil {
		s.hangUp()
	}
}

// Part receives a part. If the peer exceeds its credit, the call is canceled.
func (s *stream) Part(p *messages.CallPart) {
	select {
	case s.in <- p:
	default:
		s.cancel(fmt.Errorf("%s exceeded the flow control limit", s.peer))
	}
}

// Credit allows this side to send more parts.
func (s *stream) Credit(parts uint32) {
	for range min(parts, partsAhead) {
		select {
		case s.credits <- struct{}{}:
		default:
			return
		}
	}
}

// Ended is called when the call ends. Further writes fail, and reads fail once the parts already received have been read.
func (s *stream) Ended(reason string) {
	var code errcode.Code
	if strings.Contains(reason, "connection refused") || strings.Contains(reason, "actively refused") { // the latter on Windows
		code = errcode.PortClosed
	}
	s.cancel(Transient(code.Mark(fmt.Errorf("%s: %s", s.peer, reason))))
}

// hangUp notifies the peer that this side has ended the call.
func (s *stream) hangUp() {
	select {
	case <-s.begun:
		s.once.Do(func() { s.voice.End("the call has ended") })
	default: // Begun will call hangUp again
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

// next advances to the next part after the current one has been read.
func (s *stream) next() {
	if s.part != nil && s.part.Last {
		s.err = s.end(s.part.Failure)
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
			case s.part = <-s.in: // it arrived before the call ended
			default:
				s.err = context.Cause(s.ctx)
				return
			}
		}
	}
	if !s.part.Last {
		s.code = errcode.Code(s.part.Failure)
		s.voice.Credit(1)
	}
}

// end returns the error for the last part. The codes about the peer itself are dropped, so that this server cannot pass them on.
func (s *stream) end(failure string) error {
	switch {
	case failure == "":
		return io.EOF
	case s.code == errcode.UnknownCall:
		return fmt.Errorf("%s: %w", s.peer, ErrUnknownCall)
	case s.code == errcode.NotJoined:
		return fmt.Errorf("%s: %w", s.peer, ErrNotJoined)
	default:
		return s.code.Mark(fmt.Errorf("%s: %s", s.peer, failure))
	}
}

// Write implements io.Writer. It blocks until the peer has read most of the earlier data.
func (s *stream) Write(b []byte) (n int, err error) {
	for len(b) > 0 {
		piece := b[:min(len(b), partBytes)]
		if err := s.sendPart(&messages.CallPart{Bytes: append([]byte(nil), piece...)}); err != nil {
			return n, err
		}
		n += len(piece)
		b = b[len(piece):]
	}
	return n, nil
}

func (s *stream) sendPart(p *messages.CallPart) error {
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

// finish sends the last part, with err if it is not nil. The error's code precedes it in an empty part.
func (s *stream) finish(err error) {
	if code := errcode.Of(err); code != "" {
		_ = s.sendPart(&messages.CallPart{Failure: string(code)})
	}
	last := &messages.CallPart{Last: true}
	if err != nil {
		last.Failure = err.Error()
	}
	_ = s.sendPart(last) // fails only if the peer is gone
}

// send sends a caller's body.
func (s *stream) send(body io.Reader) {
	var err error
	if body != nil {
		_, err = io.CopyBuffer(struct{ io.Writer }{s}, body, make([]byte, partBytes))
	}
	s.finish(err)
}

var errClosed = errors.New("the response was closed")

// Close ends the call. Data that the peer has not sent yet is lost.
func (s *stream) Close() error {
	s.cancel(errClosed)
	return nil
}
