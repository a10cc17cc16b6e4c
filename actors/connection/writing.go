package connection

import "github.com/troupekeeper/troupe/actors/engine"

const (
	// turnSize is how many bytes a connection writes before yielding to others. It lets a value of the default maximum size go out in one
	// system call.
	turnSize = 1 << 20
	// shortTurnSize replaces turnSize while other connections have large output too.
	shortTurnSize = 256 << 10
	// restSize is how many bytes the transport writes in the background before it reports progress. The connection then tries to write
	// directly again.
	restSize = 64 << 10
)

// writeState is the reason why a socket's output waits. A restWritten message leads back to writeIdle.
type writeState uint8

const (
	writeIdle    writeState = iota
	writeYielded            // other connections have their turn
	writeStuck              // the client reads too slowly
)

// writing is the output that a socket has taken from its actor.
type writing struct {
	state   writeState
	inHand  Unwritten
	rest    int   // bytes of inHand that the transport is writing, in the state writeStuck
	resumed bool  // the state has returned to writeIdle, but the remaining output has not been tried yet
	signs   signs // for the next liveness check
}

func (s *socket) stuck() bool { return s.out.state == writeStuck }

// write writes as much as the socket accepts without blocking and hands the rest to the transport. next stores further output in its
// argument, if there is any. The result reports whether everything is written.
func (s *socket) write(next func(*Unwritten)) (flushed bool, err error) {
	w := &s.out
	if w.state != writeIdle {
		return false, nil
	}
	w.resumed = false
	for left, decided := shortTurnSize, false; w.refill(next); {
		if !decided && w.inHand.Bytes > left {
			decided = true
			left += s.largeTurn() - shortTurnSize
		}
		if left <= 0 {
			if engine.NextTurn(s.transport, func() { s.post(restWritten{}) }) {
				w.state = writeYielded
				return false, nil
			}
			left = turnSize
		}
		offered, n, err := w.try(s.transport, left)
		w.wrote(n)
		w.signs.wrote = w.signs.wrote || n > 0
		if err != nil {
			return false, err
		}
		if n < offered {
			rest := w.inHand.Next()
			w.state, w.rest = writeStuck, min(len(rest), restSize)
			s.transport.WriteRest(rest[:w.rest], func(err error) { s.post(restWritten{err}) })
			return false, nil
		}
		left -= n
	}
	return true, nil
}

// largeTurn returns the size of a turn for output that exceeds a short one.
func (s *socket) largeTurn() int {
	if s.lastWriter.Swap(uint64(s.id)) == uint64(s.id) {
		return turnSize
	}
	return shortTurnSize
}

func (s *socket) restWritten() {
	s.out.wrote(s.out.rest)
	if s.stuck() {
		s.out.signs.wrote, s.out.signs.read = true, true
	}
	s.out.state, s.out.rest, s.out.resumed = writeIdle, 0, true
	s.end.progress = true
}

// refill fetches the next output if necessary and reports whether there was any.
func (w *writing) refill(next func(*Unwritten)) bool {
	if w.inHand.Bytes > 0 {
		return true
	}
	if w.inHand.frames != nil {
		engine.GiveBuffer(w.inHand.frames)
	}
	w.inHand = Unwritten{}
	next(&w.inHand)
	return w.inHand.Bytes > 0 || w.inHand.frames != nil // a stream may translate a part of a frame into no bytes
}

// try tries to write up to limit bytes. It returns how many bytes it offered to the socket and how many were written.
func (w *writing) try(t engine.Transport, limit int) (offered, n int, err error) {
	if len(w.inHand.pieces) == 0 {
		part := w.inHand.Next()
		part = part[:min(len(part), limit)]
		n, err = t.TryWrite(part)
		return len(part), n, err
	}
	parts, offered := w.inHand.parts(limit)
	n, err = engine.TryWriteParts(t, parts)
	return offered, n, err
}

func (w *writing) wrote(n int) {
	before := w.inHand.pieces
	w.inHand.wrote(n)
	clear(before[:len(before)-len(w.inHand.pieces)]) // the output budget no longer counts these pieces, so they must not be retained
}
