package link

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/pack"
)

// Options are the limits of links of one purpose.
type Options struct {
	// HelloTimeout is how long the other side may take for its Hello. An unknown peer that says nothing holds a place for so long.
	HelloTimeout time.Duration
	// AdoptTimeout is how long a link that was accepted waits for its owner: less than the other side waits for its Hello, so
	// that it can be told.
	AdoptTimeout time.Duration
	// KeepAliveEvery is the pause in what is sent after which a KeepAlive goes out; 0: none are sent. It must be well
	// below the other side's SilenceLimit.
	KeepAliveEvery time.Duration
	// SilenceLimit is how long nothing may come from the other side; 0: for ever. A short one notices a peer that is cut
	// off soon, and takes one that is only busy for such.
	SilenceLimit time.Duration
	// OutputLimit is how many bytes may wait to be written. A side that reads too slowly loses the link rather than filling this server's
	// memory. A leader that waited for one slow learner would delay all clients.
	OutputLimit int
	// Heartbeats makes this side's Hello carry HeartbeatFlag and RenewalFlag.
	Heartbeats bool
}

// HeartbeatFlag is a bit in the Incarnation field of a Hello on an election link. It announces that the sender accepts the messages of the
// failure detector.
const HeartbeatFlag = 1 << 62

// RenewalFlag is a bit like HeartbeatFlag. It announces that the sender accepts messages.LeaseRenewal. On a learner's link, the same bit is
// tokenFlag.
const RenewalFlag = 1 << 61

// announce sets the flags of the options in this side's Hello.
func (l *Stream) announce() {
	if l.opts.Heartbeats {
		l.own.Incarnation |= HeartbeatFlag | RenewalFlag
	}
}

// ElectionOptions are the options of links for elections: little is sent, and a silent peer should be noticed.
func ElectionOptions() Options {
	return Options{
		HelloTimeout: 2 * time.Second, AdoptTimeout: 1500 * time.Millisecond,
		KeepAliveEvery: 500 * time.Millisecond, SilenceLimit: 2 * time.Second,
		OutputLimit: 1 << 20,
	}
}

// LearningOptions are the options of links between a leader and its learners. These find out by heartbeats of their own
// that the other side is silent.
func LearningOptions() Options {
	return Options{HelloTimeout: 2 * time.Second, AdoptTimeout: 1500 * time.Millisecond, OutputLimit: 256 << 20}
}

// CallOptions are the options of links for calls. What either side sends is bounded by the other one's credit.
func CallOptions() Options {
	return Options{
		HelloTimeout: 2 * time.Second, AdoptTimeout: 1500 * time.Millisecond,
		KeepAliveEvery: time.Second, SilenceLimit: 10 * time.Second, OutputLimit: 64 << 20,
	}
}

// linkPhase is how far a link has come.
type linkPhase uint8

const (
	linkGreets linkPhase = iota // the other side's Hello is awaited
	linkAsks                    // accepted: Hello has come, whether somebody is there for it is being asked
	linkWaits                   // accepted: its owner is awaited
	linkRuns
	linkOver
)

const (
	// helloLimit is the longest body before both sides know each other: an unknown peer gets no memory.
	helloLimit = 1 << 10
	// reasonLimit keeps a rejection below helloLimit.
	reasonLimit = 500
	// keepLinkBuffer is the largest buffer that a link keeps when it is empty. A message with a value of 1 MiB fits.
	keepLinkBuffer = 1<<20 + linkPiece
	// linkPiece is how much output makes a piece, and keepPieces how many empty buffers for such are kept.
	linkPiece  = 256 << 10
	keepPieces = 4
)

// errNoID is routine while an ensemble forms, because the members learn their ids at different times.
var errNoID = errors.New("the server at this address is not a member yet and is trying to join")

// ErrRejected says that the other side wants no link.
var ErrRejected = errors.New("refused")

// Stream is one connection between two servers as bytes: frames in, frames out, and the greeting. It decides about
// nothing that the frames mean.
type Stream struct {
	opts    Options
	own     messages.Hello // what this side says
	peer    messages.Hello // what the other side has said, or is expected to
	dialled bool
	phase   linkPhase

	gate       Gate                  // nil: identities are not checked
	introduced bool                  // accepted: this side has sent its credentials, and awaits the other side's
	presented  *messages.Credentials // by the other side; nil if it has none
	// checkDialed checks the credentials of a dialed server before this side reveals its own. It may be nil.
	checkDialed func(*messages.Credentials) error
	join        tokenExchange

	in   []byte // the beginning of a frame; all that has come while nothing is read
	msgs []any  // what Bytes gave last

	// Output is in pieces, so that much of it isn't copied from buffer to larger buffer.
	later   []any    // requests that are encoded when there is room
	full    [][]byte // encoded, not yet taken to be written, oldest first
	out     []byte   // the piece behind them, which is being filled
	queued  int      // bytes in full
	writing int      // bytes that were taken and are not written yet
	long    int      // bytes of a message among them that is beyond the limit by itself
	spare   [][]byte // empty buffers

	heard, said, ticked int64 // when something came, went out, and was looked after: monotonic microseconds
}

// NewDialledStream returns a stream that begins with this side's Hello. Without a gate, messages may be put in immediately, and follow the
// Hello. A gate adds an exchange of credentials, and nothing may then be put in before the other side's Hello has arrived.
func NewDialledStream(hello messages.Hello, o Options, gate Gate) *Stream {
	if hello.Protocol = messages.LinkProtocol; gate != nil {
		hello.Incarnation |= credentialsFlag
	}
	l := &Stream{opts: o, own: hello, dialled: true, gate: gate}
	l.peer = messages.Hello{Purpose: hello.Purpose, From: hello.To, To: hello.From}
	l.announce()
	l.offerToken()
	l.out, _ = pack.Encode(nil, &l.own) // a Hello is always encoded
	return l
}

// NewAcceptedStream waits for the Hello of whoever has dialled.
func NewAcceptedStream(id messages.ServerID, incarnation uint64, o Options) *Stream {
	own := messages.Hello{Protocol: messages.LinkProtocol, From: id, Incarnation: incarnation}
	return &Stream{opts: o, own: own}
}

// Bytes takes what the connection has read. The messages, pointers all, hold until the next call; after an error the link
// is over, and those before the error are as good as any.
func (l *Stream) Bytes(chunk []byte) (msgs []any, err error) {
	clear(l.msgs)
	l.msgs = l.msgs[:0]
	if l.phase == linkGreets && l.beginsAsTLS(chunk) {
		l.phase = linkOver
		return nil, errors.New(noTLSHere)
	}
	if l.phase == linkGreets && engine.IsProxyHeader(slices.Concat(l.in, chunk)) {
		l.phase = linkOver
		return nil, engine.ErrProxyHeader
	}
	if l.phase == linkGreets && l.beginsAsSASL(chunk) {
		l.phase = linkOver
		return nil, errSASLDisabled
	}
	if l.phase == linkGreets && l.beginsAsZooKeeper(chunk) {
		l.phase = linkOver
		return nil, errZooKeeper
	}
	for len(chunk) > 0 && (l.phase == linkGreets || l.phase == linkRuns) {
		var msg any
		if msg, chunk, err = l.frame(chunk); msg != nil {
			err = l.take(msg)
		}
		if err != nil {
			err = l.notOurs(err)
			l.phase = linkOver
			return l.msgs, err
		}
	}
	if l.phase != linkOver {
		l.in = append(l.in, chunk...)
	}
	return l.msgs, nil
}

// beginsAsTLS looks at the first two bytes of all, which may come one by one.
func (l *Stream) beginsAsTLS(chunk []byte) bool {
	switch len(l.in) {
	case 0:
		return speaksTLS(chunk)
	case 1:
		return len(chunk) > 0 && speaksTLS([]byte{l.in[0], chunk[0]})
	}
	return false
}

// frame takes one message out of what has come, or keeps the beginning of one. A message that has come in one piece is
// decoded where it is.
func (l *Stream) frame(chunk []byte) (msg any, rest []byte, err error) {
	if len(l.in) == 0 {
		size, err := pack.FrameSize(chunk, l.frameLimit())
		if err != nil {
			return nil, nil, err
		}
		if size == 0 || size > len(chunk) {
			l.in = append(l.in, chunk...)
			return nil, nil, nil
		}
		return pack.Decode(chunk)
	}
	chunk = l.fill(pack.HeaderSize, chunk)
	size, err := pack.FrameSize(l.in, l.frameLimit())
	if size == 0 || err != nil {
		return nil, nil, err
	}
	if chunk = l.fill(size, chunk); len(l.in) < size {
		return nil, nil, nil
	}
	msg, _, err = pack.Decode(l.in)
	if l.in = l.in[:0]; cap(l.in) > keepLinkBuffer {
		l.in = nil
	}
	return msg, chunk, err
}

// fill moves bytes from the chunk to the frame that has begun, until that has size bytes.
func (l *Stream) fill(size int, chunk []byte) (rest []byte) {
	missing := max(size-len(l.in), 0)
	// Growing with each chunk would allocate five times as much. A header alone must not allocate the size that it announces.
	if l.phase == linkRuns && size < longFrameBytes && len(l.in)+len(chunk) >= size/32 {
		l.in = slices.Grow(l.in, missing)
	}
	n := min(missing, len(chunk))
	l.in = append(l.in, chunk[:n]...)
	return chunk[n:]
}

func (l *Stream) frameLimit() int {
	switch {
	case l.phase != linkGreets:
		return pack.LongestBody
	case l.introduced || l.dialled && l.gate != nil:
		return credentialsLimit
	}
	return helloLimit
}

// notOurs says of the first bytes that they aren't from where a link comes from.
func (l *Stream) notOurs(err error) error {
	if l.phase == linkGreets && (errors.Is(err, pack.ErrVersion) || errors.Is(err, pack.ErrTooLong) || errors.Is(err, pack.ErrChecksum)) {
		return fmt.Errorf("the received data is not a Hello from a compatible Troupe server: %w", err)
	}
	return err
}

func (l *Stream) take(msg any) error {
	switch m := msg.(type) {
	case *messages.Hello:
		return l.hello(*m)
	case *messages.Credentials:
		return l.credentials(m)
	case *messages.TokenProof:
		return l.tokenProof(m)
	case *messages.HelloRefused:
		if l.dialled && l.phase == linkGreets {
			return fmt.Errorf("the other side %w the link: %s", ErrRejected, m.Reason)
		}
	case *messages.KeepAlive:
		if l.phase == linkRuns {
			return nil
		}
	default:
		if l.phase == linkRuns {
			l.msgs = append(l.msgs, msg)
			return nil
		}
	}
	return fmt.Errorf("unexpected message of type %T: a link must start with exactly one Hello", msg)
}

// hello validates the other side's Hello. The reasons go to both sides, so they say "server 3" and not "this server".
func (l *Stream) hello(h messages.Hello) error {
	self := l.own.From
	unnamed := h.From == 0 && h.Purpose == messages.ForCalls // it has no id yet, and asks for one
	switch {
	case l.phase != linkGreets || l.introduced:
		return errors.New("the other side sent Hello twice")
	case h.Protocol != messages.LinkProtocol:
		return fmt.Errorf("protocol version mismatch: server %d uses version %d of the server-to-server protocol and server %d uses version "+
			"%d; all servers of an ensemble must use the same version", h.From, h.Protocol, self, messages.LinkProtocol)
	case h.From == self && !unnamed:
		return fmt.Errorf("both sides have server id %d: each server needs a unique id", self)
	case h.From == 0 && !unnamed:
		return errors.New("received a Hello from a server without an id: ids must be between 1 and 255")
	case self == 0 && h.To != 0:
		return errNoID
	case h.To != self && !(h.To == 0 && h.Purpose == messages.ForCalls):
		return fmt.Errorf("server %d tried to reach server %d, but this address belongs to server %d: compare the addresses in their "+
			"configurations",
			h.From, h.To, self)
	case l.dialled && h.From != l.peer.From && l.peer.From != 0:
		return fmt.Errorf("server %d tried to reach server %d, but this address belongs to server %d: compare the addresses in their "+
			"configurations",
			self, l.peer.From, h.From)
	case h.Purpose < messages.ForElection || h.Purpose > messages.ForCalls:
		return fmt.Errorf("server %d requested a link with unknown purpose %d", h.From, h.Purpose)
	case l.dialled && h.Purpose != l.own.Purpose:
		return fmt.Errorf("server %d responded with link purpose %d, expected %d", h.From, h.Purpose, l.own.Purpose)
	}
	return l.greet(h)
}

// Offer waits for an owner. From now on o counts. Until there is one who has dialled can still be refused.
func (l *Stream) Offer(o Options) { l.opts, l.phase = o, linkWaits }

// Reject tells who has dialled why there is to be no link, and ends it.
func (l *Stream) Reject(reason string) {
	l.phase = linkOver
	reason = reason[:min(len(reason), reasonLimit)]
	l.out, _ = pack.Encode(l.out, &messages.HelloRefused{Reason: reason})
}

// Adopted says Hello to who has dialled and begins to read for the owner: these are the messages that have come already.
func (l *Stream) Adopted() (msgs []any, err error) {
	l.phase = linkRuns
	l.own.To, l.own.Purpose = l.peer.From, l.peer.Purpose
	l.announce()
	if err := l.Put(&l.own); err != nil {
		return nil, err
	}
	waiting := l.in
	l.in = nil
	return l.Bytes(waiting)
}

// Interval is how often Tick wants to be called; 0: never.
func (l *Stream) Interval() time.Duration {
	half, quarter := l.opts.KeepAliveEvery/2, l.opts.SilenceLimit/4
	switch {
	case half == 0:
		return quarter
	case quarter == 0:
		return half
	}
	return min(half, quarter)
}

// Tick sees to it that the other side hears something, and ends the link when that one has been silent for too long. now is monotonic
// microseconds. A server that was suspended does not time out its links when it resumes: the other side has probably kept sending, but its
// data is queued behind the timer message.
func (l *Stream) Tick(now int64) error {
	if l.phase != linkRuns || now-l.ticked > 3*l.Interval().Microseconds() {
		l.heard = now // nothing was read by intention, or this server itself was asleep, and what has come waits behind this
	}
	l.ticked = now
	if limit := l.opts.SilenceLimit; limit > 0 && now-l.heard > limit.Microseconds() {
		return fmt.Errorf("server %d %w for %d ms (limit %d ms)", l.peer.From, errSilent, (now-l.heard)/1000, limit.Milliseconds())
	}
	due := l.opts.KeepAliveEvery - l.Interval()/8 // the last KeepAlive was sent slightly after its tick
	if due > 0 && l.Waiting() == 0 && now-l.said >= due.Microseconds() && l.phase == linkRuns {
		return l.Put(&messages.KeepAlive{})
	}
	return nil
}

// Ended is the reason why a connection that the other side has ended is over.
func (l *Stream) Ended(err error) string {
	who := "the other side"
	if l.peer.From != 0 {
		who = fmt.Sprintf("server %d", l.peer.From)
	}
	text := who + " closed the connection"
	if err != nil {
		text = fmt.Sprintf("the connection to %s failed: %v", who, err)
	}
	if l.dialled && l.phase == linkGreets && len(l.in) == 0 && !errors.Is(err, errNotAccepted) {
		text += zooKeeperHint
	}
	if len(l.in) > 0 {
		text += fmt.Sprintf(", %d bytes into a message", len(l.in))
	}
	return text
}
