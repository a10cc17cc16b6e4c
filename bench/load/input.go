//go:build unix

package load

import (
	"errors"
	"fmt"
	"io"

	"github.com/troupekeeper/troupe/bench/internal/socket"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages/jute"
)

var errUnexpectedReply = errors.New("received a reply with no outstanding request")

// receive reads the available data and handles each complete frame.
func (l *loop) receive(s *Session) (more bool, err error) {
	buf := l.input
	kept := len(s.partial)
	if s.need <= len(buf) {
		copy(buf, s.partial)
	} else {
		buf = s.partial[:cap(s.partial)]
	}
	n, more, err := s.read(buf[kept:])
	if errors.Is(err, socket.ErrAgain) {
		return false, nil
	}
	if err == nil && n == 0 {
		err = io.EOF
	}
	if err != nil {
		if s.state == stateClosing && s.waiting.size == 0 {
			l.hungUp(s)
			return false, nil
		}
		if s.state == stateGreeting {
			err = wire.ExplainGreeting(err)
		}
		return false, fmt.Errorf("read from %v: %w", s.addr, err)
	}
	l.clock()
	l.traffic.received += int64(n)
	s.partialRecord = false
	rest := buf[:kept+n]
	if s.state == stateGreeting {
		if err := wire.CheckGreeting(rest); err != nil {
			return false, fmt.Errorf("open a session with %v: %w", s.addr, err)
		}
	}
	for {
		body, next, need, err := wire.NextFrame(rest)
		if err != nil {
			l.rec.fail(err)
			return false, fmt.Errorf("read from %v: %w", s.addr, err)
		}
		if need > 0 {
			if shorter := l.consume(s, rest); shorter != nil && len(shorter) < len(l.input)/2 {
				s.keep(shorter, len(shorter))
				return more || kept+n == len(buf), nil
			} else if shorter != nil {
				rest, need = shorter, need-(len(rest)-len(shorter))
			}
			s.keep(rest, need)
			return more, nil
		}
		rest = next
		if s.state == stateGreeting {
			err = l.greeted(s, body)
		} else {
			err = l.answer(s, body)
		}
		if err != nil {
			return false, err
		}
	}
}

// keep saves a partial frame. need is the size of the complete frame in bytes. A frame that is too large for the loop's buffer is
// accumulated in a dedicated buffer of that size.
func (s *Session) keep(rest []byte, need int) {
	s.need = need
	switch {
	case len(rest) == 0:
		s.partial, s.need = s.partial[:0], 0
	case cap(s.partial) < need:
		s.partial = append(make([]byte, 0, need), rest...)
	case len(s.partial) > 0 && &rest[0] == &s.partial[0]:
		s.partial = rest
	default:
		s.partial = append(s.partial[:0], rest...)
	}
}

// answer handles one frame of an open session.
func (l *loop) answer(s *Session, body []byte) error {
	h, record, err := wire.ParseReplyHeader(body)
	if err == nil && h.Xid == wire.XidPing && !s.waiting.promotePing() {
		return nil // the keep-alive of a limit, which must not extend the reply timeout
	}
	s.heard = l.now
	if err == nil && h.Xid == wire.XidWatch {
		if err = l.event(s, record); err == nil {
			return nil
		}
	}
	if err == nil && s.waiting.size == 0 {
		err = errUnexpectedReply
	}
	if err != nil {
		if h.Xid != jute.XidRejection { // a stage may close the connection
			l.rec.fail(err)
		}
		return fmt.Errorf("session with %v: %w", s.addr, err)
	}
	p := s.waiting.pop()
	if p.op == wire.OpMulti && h.Code == wire.CodeOK {
		h.Code = wire.MultiCode(record)
	}
	if err := s.checkAnswer(p, h, record); err != nil {
		l.rec.fail(err)
		return fmt.Errorf("abandoned the session with %v after a wrong reply", s.addr)
	}
	s.zxid, s.answered, s.took = h.Zxid, l.now, l.now-p.sent
	if p.own {
		return nil
	}
	if p.op == wire.OpWatch && h.Code == wire.CodeOK {
		s.arm(p.key, record)
	}
	if h.Code != wire.CodeOK && !l.expected(p, h.Code) {
		l.rec.answered++
		l.rec.refuse(p.op.String(), h.Code, record)
	} else if l.dropped == nil {
		l.rec.done(p.op, l.now-p.sent)
	}
	if !l.halted() {
		l.record = record
		l.load.Answered(s, p.op, p.key, h.Code)
	}
	return nil
}

// expected reports whether an error code is part of the load's plan. A recipe may expect a code only at some of its steps.
func (l *loop) expected(p outstanding, code int32) bool {
	if recipe, ok := l.load.(interface {
		ExpectedAt(tag uint32, code int32) bool
	}); ok && p.op == wire.OpRecipe {
		return recipe.ExpectedAt(p.key, code)
	}
	return l.load.Expected(p.op, code)
}
