package link

import (
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/pack"
)

// requestBacklogLimit is the amount of pending output, in bytes, above which the encoding of client requests is deferred.
const requestBacklogLimit = 4 << 20

// Put encodes a message for the other side. After an error the link must be closed, because a dropped message would leave a gap.
//
// Client requests that a learner forwards are encoded only when the output buffer has space, so other messages may overtake them.
// Deferring the encoding saves memory. Each encoded request repeats all of its client's authenticated identities, so a burst of
// requests can be many times larger once it is encoded. Until then, the requests share one copy of the identities.
func (l *Stream) Put(msg any) error {
	switch msg.(type) {
	case *messages.Requests, *messages.Revalidate, *messages.Reconnect:
		if len(l.later) > 0 || l.congested() {
			l.later = append(l.later, msg)
			return nil
		}
	}
	return l.put(msg)
}

func (l *Stream) congested() bool {
	return l.Waiting() >= min(requestBacklogLimit, l.opts.OutputLimit/2)
}

// Refill encodes the deferred messages while the output buffer has space.
func (l *Stream) Refill() error {
	for len(l.later) > 0 && !l.congested() {
		if err := l.put(l.later[0]); err != nil {
			return err
		}
		l.later[0] = nil
		if l.later = l.later[1:]; len(l.later) == 0 {
			l.later = nil
		}
	}
	return nil
}

func (l *Stream) put(msg any) (err error) {
	before := len(l.out)
	if l.out, err = pack.Encode(l.out, msg); err != nil {
		return fmt.Errorf("cannot send to server %d: %w", l.peer.From, err)
	}
	return l.checkOutput(len(l.out) - before)
}

// PutFrames queues messages that are already encoded.
func (l *Stream) PutFrames(frames []byte) error {
	l.out = append(l.out, frames...)
	return l.checkOutput(len(frames))
}

// checkOutput starts a new output buffer when the current one is full, and returns an error if the other side reads too slowly. size is
// the size of the latest message. A message with size > OutputLimit/2 does not count toward the limit if at most OutputLimit/2 other
// bytes are waiting. Otherwise one large message could close the link, however fast the other side reads.
func (l *Stream) checkOutput(size int) error {
	n, limit := l.Waiting(), l.opts.OutputLimit
	if n-size <= limit/2 {
		if l.long = 0; size > limit/2 {
			l.long = size
		}
	}
	if n-l.long > limit {
		return fmt.Errorf("server %d is reading too slowly: %d bytes are queued for it (limit %d bytes)", l.peer.From, n, limit)
	}
	if len(l.out) >= linkPiece {
		l.full = append(l.full, l.out)
		l.queued += len(l.out)
		l.out = l.buffer()
	}
	return nil
}

func (l *Stream) buffer() (b []byte) {
	if n := len(l.spare); n > 0 {
		b, l.spare = l.spare[n-1], l.spare[:n-1]
	}
	return b
}

// Waiting returns the number of bytes waiting to be written.
func (l *Stream) Waiting() int { return l.writing + l.queued + len(l.out) }

// Take returns the oldest output buffer for writing. It returns nil while the previous buffer is still being written.
func (l *Stream) Take() (out []byte) {
	switch {
	case l.writing > 0:
		return nil
	case len(l.full) > 0:
		out, l.full = l.full[0], l.full[1:]
		l.queued -= len(out)
	case len(l.out) > 0:
		out = l.out
		l.out = l.buffer()
	}
	l.writing = len(out)
	return out
}

// Wrote releases a buffer returned by Take once it has been written completely.
func (l *Stream) Wrote(out []byte) {
	l.writing = 0
	if c := cap(out); c > 0 && c <= keepLinkBuffer && len(l.spare) < keepPieces {
		l.spare = append(l.spare, out[:0])
	}
}
