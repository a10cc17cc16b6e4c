package connection

import (
	"fmt"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/internal/clientcode"
	"github.com/troupekeeper/troupe/actors/internal/keeperwire"
	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/actors/session"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

type connPhase uint8

const (
	phaseFirstBytes connPhase = iota // nothing is known yet: a frame or a four-letter word
	phaseConnect                     // frames: the next one is the ConnectRequest
	phaseWaiting                     // the session is being opened; what arrives waits
	phaseServing                     // requests
	phaseProving                     // a step of SASL is being taken; what arrives waits
	phaseLogin                       // an operator connection may authenticate; see operator.go
	phaseOperator                    // an operator connection carries HTTP
	phaseClosed                      // nothing more is read; output still goes out
)

// Conn is one client's connection: it cuts the stream into requests, does the handshake, knows the client's identities and
// options, and collects what is to be written. connActor reads, writes and sends for it.
type Conn struct {
	opts     stage.ConnOptions
	auth     *auth.Registry
	lastZxid func() messages.Zxid // the last transaction in this server's tree
	// leaderEpoch is that of stage.Links.
	leaderEpoch uint32
	// admitSession tells whether a session may be opened or reattached. nil: any may.
	admitSession func(reattached bool) bool
	balancer     balancer // may be nil
	// admitLarge tells whether there is room for a large request, of which only the length has come or all.
	admitLarge func(size int, whole bool) bool
	limits     limitSource           // nil if no limit can apply
	observer   engine.ConnObserver   // nil unless a trace runs
	errors     *engine.ErrorCounters // nil if failed replies are not counted
	inTurns    bool                  // the caller resumes a backlogged connection, so frames may stop after decodeTurn
	id         messages.ConnID
	peer       auth.Peer

	operatorAllowed bool // the port accepts operator connections
	operatorOnly    bool // the port accepts no other connections, because the server has no pipeline
	operator        bool // this is an operator connection

	phase          connPhase
	first          []byte
	split          jute.Splitter
	intake         intake
	stream         *keeperwire.Stream // nil unless the handshake has requested one of ClickHouse's formats
	legacy         bool               // the client doesn't know the readOnly field
	aiozk          bool               // see clientcode.Client.Aiozk
	reasons        bool               // the client has asked for the reasons of rejections
	wait           waiting
	wantsSession   bool // the client has sent a valid ConnectRequest
	asked          connectRequest
	session        messages.SessionID
	timeout        int32
	deadline       int64 // session deadline that the last reported touch led to, in ticks
	touched        int64 // time of that touch, monotonic milliseconds
	lastInput      int64 // when bytes last arrived, monotonic microseconds
	orderPingUntil int64 // until when a ping waits for earlier requests, in monotonic microseconds; see noteInput
	identities     []messages.Identity
	logins         logins
	exchange       sasl.Exchange // nil: the client hasn't begun one
	saslTokens     int           // taken so far
	overtaken      int32         // pings and logins since the output was last not backed up
	holdsLease     bool          // the client has sent the probe of a lease, and gives up its locks if the next one has to wait

	batch          *messages.Requests // nil: nothing has been read
	lastBatch      int                // size of the last batch, for the capacity of the next one
	outstanding    int64              // forwarded requests without an answer
	queue          queueState
	flight         flight
	input          input
	delays         delays
	out            outputQueue
	authFailed     bool
	keeper         bool // the client knows ClickHouse Keeper's protocol; see noteKeeper
	requested      bool // the client has sent a request other than a ping, a login or a setWatches
	allowsReadOnly bool // the client accepts a read-only server
	linearizable   bool // the client's reads are linearizable
	inputEnded     bool // the client sends nothing more, but may still read
	cause          closeCause
}

// NewConn makes the connection of a client at remote (ip:port). lastZxid returns the last transaction in this server's tree.
func NewConn(id messages.ConnID, remote string, opts stage.ConnOptions, reg *auth.Registry, lastZxid func() messages.Zxid) *Conn {
	peer := auth.Peer{Remote: remote}
	return &Conn{
		opts: opts, auth: reg, lastZxid: lastZxid, id: id, peer: peer, linearizable: opts.LinearizableReads,
		split:      jute.Splitter{Limit: opts.MaxFrame},
		identities: []messages.Identity{auth.PeerIdentity(peer)},
	}
}

// Bytes takes what has arrived at nowUs (monotonic microseconds) and returns what is to be sent. The requests
// among it wait for TakeRequests.
func (c *Conn) Bytes(chunk []byte, nowUs int64) messages.Outbox {
	if c.phase == phaseClosed {
		return nil
	}
	if c.operator {
		c.first = append(c.first, chunk...)
		return c.login()
	}
	if c.phase == phaseFirstBytes {
		var word messages.Outbox
		if chunk, word = c.firstBytes(chunk); chunk == nil {
			return word
		}
	}
	c.noteInput(nowUs)
	c.delays.pipelined = c.handshakeIsHeld()
	if c.stream != nil {
		c.stream.Feed(chunk)
	} else {
		c.feed(chunk)
	}
	return c.frames(nowUs)
}

// firstBytes waits for four bytes and checks whether they are a four-letter word. It returns the bytes that belong to
// frames.
func (c *Conn) firstBytes(chunk []byte) ([]byte, messages.Outbox) {
	c.first = append(c.first, chunk...)
	if len(c.first) < 4 {
		return nil, nil
	}
	word := string(c.first[:4])
	if word == jute.OperatorMarker && c.operatorAllowed {
		return nil, c.startLogin()
	}
	if c.operatorOnly {
		c.close(messages.EndNotServing, notServing, true)
		return nil, nil
	}
	allowed, known := c.opts.Words[word]
	if !known {
		return c.startFrames(), nil
	}
	if word == "stmk" && allowed && len(c.first) < 12 {
		return nil, nil // its mask follows
	}
	c.phase = phaseClosed
	msg := &messages.FourLetterWord{Conn: c.id, Word: word, Argument: c.first[4:]}
	return nil, messages.Outbox{}.To(slotCommands, msg)
}

// slotCommands is where four-letter words go: to the server's command actor.
const slotCommands messages.Slot = 100

func (c *Conn) frames(nowUs int64) (out messages.Outbox) {
	c.intake.translated, c.intake.interrupted = 0, false
	for n := 0; c.phase == phaseConnect || c.phase == phaseServing; n++ {
		if n > decodeTurn && c.inTurns {
			c.intake.interrupted = true
			break
		}
		frame, ok := c.split.Next()
		if !ok {
			if c.phase == phaseServing && c.refill(&out, nowUs) {
				continue
			}
			break
		}
		if c.phase == phaseConnect {
			out = append(out, c.noticeVersion(frame)...)
			out = append(out, c.connect(frame, nowUs)...)
			continue
		}
		out = append(out, c.request(frame, nowUs)...)
	}
	if n := c.split.Announced(); c.phase == phaseServing && c.isLarge(n) && !c.admitLarge(n, false) {
		c.closeLarge(n)
	}
	if c.phase == phaseServing {
		out = append(out, c.touch(nowUs)...)
	}
	return out
}

func (c *Conn) request(frame []byte, nowUs int64) messages.Outbox {
	if len(frame) < jute.RequestHeaderSize {
		c.close(messages.EndProtocol, fmt.Sprintf("a frame of %d bytes is too short for a request header", len(frame)), false)
		return nil
	}
	d := jute.NewDecoder(frame)
	h := jute.DecodeRequestHeader(&d)
	if h.Op == messages.OpAuth || h.Op == messages.OpSASL {
		return c.credentials(h, &d)
	}
	if c.observer != nil {
		c.observeRequest(h, d.Rest(), nowUs)
	}
	if !c.allowed() {
		c.refuseWithoutLogin(&messages.Request{Xid: h.Xid, Op: h.Op, Body: d.Rest()})
		return nil
	}
	known := c.opts.Keeper.Knows(h.Op)
	if !known && h.Op < 0 {
		h.Op = messages.OpError // the server's own operations, such as createSession, are not for clients
	}
	if c.isLarge(len(frame)) && !c.admitLarge(len(frame), true) {
		c.closeLarge(len(frame))
		return nil
	}
	c.noteKeeper(h.Op, d.Rest())
	c.requested = c.requested || (h.Op != messages.OpPing && h.Op.Base() != messages.OpSetWatches)
	c.submit(h, d.Rest(), len(frame), nowUs)
	if h.Op == messages.OpCloseSession || (h.Op == messages.OpCheck && !c.opts.ReadOnly) || !known {
		c.phase = phaseClosed // final answers, then the connection ends; what follows is not read
	}
	return nil
}

// credentials handles an auth or SASL packet.
func (c *Conn) credentials(h jute.RequestHeader, d *jute.Decoder) (out messages.Outbox) {
	c.overtaken++
	if h.Op == messages.OpAuth {
		out = c.authenticate(h.Xid, d)
	} else {
		out = c.sasl(h.Xid, d)
	}
	c.authenticated()
	return out
}

// fillRequest sets the fields in place, because copying a request is a measurable part of a read.
func (c *Conn) fillRequest(r *messages.Request, h jute.RequestHeader, body []byte, nowUs int64) {
	r.Conn, r.Session, r.Identities = c.id, c.session, c.identities
	r.Xid, r.Op, r.Body = h.Xid, h.Op, body
	r.Fresh, r.Keeper, r.Received = c.linearizable, c.keeper, nowUs
	r.Opening = !c.requested
}

func (c *Conn) replyHeader(xid int32, code messages.ErrCode) (start int) {
	if code != messages.ErrOK {
		c.errors.Count(code)
	}
	if c.observer != nil {
		c.observer.Reply(xid, code)
	}
	c.out.frames, start = jute.BeginFrame(c.out.frames)
	c.out.frames = jute.AppendReplyHeader(c.out.frames, jute.ReplyHeader{Xid: xid, Err: code})
	return start
}

func (c *Conn) reply(xid int32, code messages.ErrCode) {
	start := c.replyHeader(xid, code)
	c.out.frames = jute.EndFrame(c.out.frames, start)
}

// fail answers a request or its placeholder with an error.
func (c *Conn) fail(r *messages.Request, code messages.ErrCode) {
	if r.Op == messages.OpRejected {
		_, was := stage.RejectedAs(r)
		r = &was
	}
	var results []byte
	if r.Op == messages.OpMulti {
		client := clientcode.Client{
			Own: c.reasons, ClickHouse: c.stream != nil, Keeper: r.Keeper || c.keeper, Aiozk: c.aiozk, ResultsOnly: c.opts.RefuseInResults,
		}
		code, results = client.RefuseMulti(r.Body, code, nil)
	}
	start := c.replyHeader(r.Xid, code)
	c.out.frames = jute.EndFrame(append(c.out.frames, results...), start)
}

// touch reports that the client is alive, but only when that moves the session's deadline to another tick: so the tracker
// hears of a busy session once a tick, not once a request. With PromptTouches it reports more often.
//
// A learner passes touches on with its reply to the next heartbeat, within a tick. If the session could expire before that, the connection
// has the touch passed on immediately. It also does so after a required login, which the leader awaits (actors/session/reconnect.go).
func (c *Conn) touch(nowUs int64) messages.Outbox {
	needsLogin := c.touched == 0 && len(c.opts.RequireScheme) > 0
	if needsLogin && !c.allowed() {
		return nil
	}
	now := nowUs / 1000
	stale := c.opts.PromptTouches && now-c.touched >= max(int64(c.timeout)/jute.TouchesPerTimeout, 1)
	deadline := (now + int64(c.timeout)) / c.opts.TickMs
	if deadline == c.deadline && !stale {
		return nil
	}
	out := messages.Outbox{}.To(messages.SlotSessions, &messages.Touch{Session: c.session, Now: now})
	if c.opts.PromptTouches && (needsLogin || (c.touched != 0 && now+c.opts.TickMs > c.touched+int64(c.timeout))) {
		out = out.To(messages.SlotSessions, session.TakeTouches{})
	}
	c.deadline, c.touched = deadline, now
	return out
}

// Relinked repeats the last touch. The session tracker is another one now, and the one before may have had no leader to
// report the touch to.
func (c *Conn) Relinked() messages.Outbox {
	if c.session == 0 || c.touched == 0 {
		return nil
	}
	return messages.Outbox{}.To(messages.SlotSessions, &messages.Touch{Session: c.session, Now: c.touched})
}

// waits tells whether what arrives has to wait.
func (c *Conn) waits() bool { return c.phase == phaseWaiting || c.phase == phaseProving }

// inputWaits reports whether the handshake or a login stops the connection from reading.
func (c *Conn) inputWaits() bool { return c.waits() && !c.awaitsInputEnd() }
