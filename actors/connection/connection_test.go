package connection

import (
	"bytes"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
)

func testConn(t *testing.T) *Conn {
	t.Helper()
	o := stage.DefaultConnOptions()
	o.Words = map[string]bool{"ruok": true, "stmk": true}
	return NewConn(7, "127.0.0.1:4000", o, actortest.Auth(t), func() messages.Zxid { return 100 })
}

func connectFrame(zxid messages.Zxid, timeout int32, session messages.SessionID, legacy bool) []byte {
	r := jute.ConnectRequest{LastZxidSeen: zxid, Timeout: timeout, Session: session,
		Password: make([]byte, 16), HasReadOnly: !legacy}
	return jutetest.Frame(r.Append(nil))
}

func requestFrame(xid int32, op messages.OpCode, body ...byte) []byte {
	return jutetest.Request(xid, op, body)
}

// serving is a connection with a session.
func serving(t *testing.T) *Conn {
	t.Helper()
	c := testConn(t)
	out := c.Bytes(connectFrame(0, 10000, 0, false), 1000)
	if len(out) != 1 || out[0].Msg.(*messages.Connect).Timeout != 10000 {
		t.Fatalf("the handshake gave %v", out)
	}
	c.SessionReady(&messages.SessionReady{Conn: 7, Session: 9, Timeout: 10000, Password: make([]byte, 16)}, 2000)
	c.TakeOutput()
	return c
}

func wantClosed(t *testing.T, c *Conn, part string) {
	t.Helper()
	reason, _, closing := c.Closing()
	if !closing || !strings.Contains(reason, part) {
		t.Errorf("closing %v because %q, want it to say %q", closing, reason, part)
	}
}

func TestConnNegotiatesTheTimeout(t *testing.T) {
	for asked, want := range map[int32]int32{-5: 4000, 0: 4000, 3999: 4000, 10000: 10000, 1 << 30: 40000} {
		out := testConn(t).Bytes(connectFrame(0, asked, 0, false), 0)
		if got := out[0].Msg.(*messages.Connect).Timeout; got != want {
			t.Errorf("a client that asks for %d ms gets %d, want %d", asked, got, want)
		}
	}
}

func TestConnAnswersOldClientsInTheirForm(t *testing.T) {
	for legacy, length := range map[bool]int{true: 4 + 36, false: 4 + 37} {
		c := testConn(t)
		c.Bytes(connectFrame(0, 10000, 0, legacy), 0)
		c.SessionReady(&messages.SessionReady{Session: 9, Timeout: 10000, Password: make([]byte, 16)}, 0)
		if got := c.TakeOutput().Bytes; got != length {
			t.Errorf("old client %v: the answer has %d bytes, want %d", legacy, got, length)
		}
	}
}

func TestConnCutsOffClientsFromTheFuture(t *testing.T) {
	c := testConn(t)
	if out := c.Bytes(connectFrame(101, 10000, 0, false), 0); out != nil || len(c.out.frames) > 0 {
		t.Error("a client that has seen more than this server got an answer")
	}
	wantClosed(t, c, "0x65")
}

func TestConnHoldsRequestsUntilTheSessionStands(t *testing.T) {
	c := testConn(t)
	c.Bytes(append(connectFrame(0, 10000, 0, false), requestFrame(1, messages.OpGetData, 1, 2)...), 0)
	if batch := taken(c); batch != nil {
		t.Fatal("requests passed before the session stood")
	}
	c.SessionReady(&messages.SessionReady{Session: 9, Timeout: 10000}, 0)
	batch := taken(c)
	if len(batch) != 1 || batch[0].Session != 9 || batch[0].Xid != 1 || !bytes.Equal(batch[0].Body, []byte{1, 2}) {
		t.Errorf("got %+v", batch)
	}
}

func TestConnByteByByte(t *testing.T) {
	c := testConn(t)
	stream := append(connectFrame(0, 10000, 0, false), requestFrame(3, messages.OpPing)...)
	for i := range stream {
		c.Bytes(stream[i:i+1], 0)
	}
	c.SessionReady(&messages.SessionReady{Session: 9, Timeout: 10000}, 0)
	if batch := taken(c); len(batch) != 1 || batch[0].Op != messages.OpPing {
		t.Errorf("got %+v", batch)
	}
}

func TestConnFourLetterWords(t *testing.T) {
	c := testConn(t)
	out := c.Bytes([]byte("ruok\n"), 0)
	if len(out) != 1 || out[0].Slot != slotCommands || out[0].Msg.(*messages.FourLetterWord).Word != "ruok" {
		t.Errorf("got %v", out)
	}
	c = testConn(t)
	if out := c.Bytes([]byte("stmk\x00\x00"), 0); out != nil {
		t.Error("stmk didn't wait for its mask")
	}
	out = c.Bytes([]byte("\x00\x00\x00\x00\x01\x32"), 0)
	if m := out[0].Msg.(*messages.FourLetterWord); len(m.Argument) != 8 {
		t.Errorf("mask %x", m.Argument)
	}
	c = testConn(t)
	c.opts.Words["stmk"] = false
	if out := c.Bytes([]byte("stmk"), 0); len(out) != 1 {
		t.Error("a word that is refused waits for its argument")
	}
	// After the handshake a four-letter word is a length, and an absurd one.
	c = serving(t)
	c.Bytes([]byte("ruok"), 0)
	wantClosed(t, c, "jute.maxbuffer")
}

// nc and telnet close their direction behind a word, or send it in pieces and with the end of the line.
func TestConnAnswersAWordBehindWhichTheInputEnds(t *testing.T) {
	for _, pieces := range [][]string{{"ruok"}, {"ruok\n"}, {"ruok\r\n"}, {"ru", "ok"}, {"r", "uok", "\r", "\n"}} {
		c := testConn(t)
		words := 0
		for _, piece := range pieces {
			words += len(c.Bytes([]byte(piece), 0))
		}
		c.InputEnded()
		if _, _, closing := c.Closing(); closing || words != 1 {
			t.Errorf("%q: %d words were passed on, closing %v before the answer", pieces, words, closing)
		}
		c.Output(&messages.Output{Frames: []byte("imok"), Close: true})
		if _, _, closing := c.Closing(); !closing {
			t.Errorf("%q: the connection stays open behind the answer", pieces)
		}
	}
}

func TestConnRejectsNonsense(t *testing.T) {
	for name, c := range map[string]struct {
		bytes []byte
		part  string
	}{
		"negative length":      {[]byte{0xff, 0xff, 0xff, 0xff}, "negative"},
		"too long":             {[]byte{0x7f, 0, 0, 0}, "jute.maxbuffer"},
		"no room for a header": {jutetest.Frame([]byte{1, 2, 3}), "too short"},
		"broken auth":          {requestFrame(1, messages.OpAuth, 0, 0), "auth"},
		"sasl without token":   {requestFrame(1, messages.OpSASL, 0xff, 0xff, 0xff, 0xff), "SASL"},
	} {
		conn := serving(t)
		conn.Bytes(append(bytes.Clone(c.bytes), requestFrame(2, messages.OpGetData)...), 0)
		if batch := taken(conn); batch != nil {
			t.Errorf("%s: what came behind it was read: %v", name, batch)
		}
		if reason, _, closing := conn.Closing(); !closing || !strings.Contains(reason, c.part) {
			t.Errorf("%s: closing %v because %q", name, closing, reason)
		}
	}
	broken := testConn(t)
	broken.Bytes(jutetest.Frame([]byte{0, 0, 0, 0, 1}), 0)
	wantClosed(t, broken, "ConnectRequest")
}

// Frames before a broken one are served.
func TestConnServesWhatCameBeforeTheNonsense(t *testing.T) {
	c := serving(t)
	c.Bytes(append(requestFrame(1, messages.OpGetData), 0xff, 0xff, 0xff, 0xff), 0)
	if batch := taken(c); len(batch) != 1 {
		t.Errorf("got %v", batch)
	}
	wantClosed(t, c, "negative")
}

func TestConnReadsNothingBehindTheGoodbye(t *testing.T) {
	for _, op := range []messages.OpCode{messages.OpCloseSession, messages.OpNotification, 42, messages.OpCheck} {
		c := serving(t)
		c.Bytes(append(requestFrame(1, op), requestFrame(2, messages.OpGetData)...), 0)
		if batch := taken(c); len(batch) != 1 || batch[0].Op != op {
			t.Errorf("%v: got %v", op, batch)
		}
	}
}

func TestConnReportsASignOfLifeOnceATick(t *testing.T) {
	c := serving(t)
	touches := 0
	for ms := int64(0); ms < 6000; ms += 10 {
		for _, s := range c.Bytes(requestFrame(-2, messages.OpPing), ms*1000) {
			if _, ok := s.Msg.(*messages.Touch); ok {
				touches++
			}
		}
	}
	// The first of the three ticks was reported with the handshake.
	if touches != 2 {
		t.Errorf("600 pings within three ticks were reported %d times, want 2", touches)
	}
}

// During a transfer of leadership a learner's tracker can't report touches to anybody, and the next tracker begins empty.
func TestConnRepeatsItsSignOfLifeToANewTracker(t *testing.T) {
	c := serving(t)
	if out := c.Relinked(); len(out) > 1 {
		t.Errorf("before any touch: %+v", out)
	}
	c.Bytes(requestFrame(-2, messages.OpPing), 5_000_000)
	out := c.Relinked()
	if len(out) != 1 || out[0].Msg.(*messages.Touch).Session != c.session || out[0].Msg.(*messages.Touch).Now != 5000 {
		t.Errorf("after one: %+v", out)
	}
}

func TestConnPauses(t *testing.T) {
	c := serving(t)
	for xid := range int32(fewRequests + 1) {
		c.Bytes(requestFrame(xid+1, messages.OpGetData), 0)
	}
	taken(c)
	limit := c.opts.OutstandingLimit
	for _, x := range []struct {
		outstanding int64
		pending     int
		want        bool
	}{{limit, 0, false}, {limit + 1, 0, true}, {0, c.opts.PendingOutput + 1, true}} {
		if got := c.Pause(x.outstanding, x.pending); got != x.want {
			t.Errorf("%d outstanding, %d bytes pending: pause %v", x.outstanding, x.pending, got)
		}
	}
	c.Output(&messages.Output{Replies: 1})
	if c.Pause(limit+1, 0) {
		t.Error("a connection with few requests is held up by the others' requests")
	}
}

func TestConnRequiresAuthentication(t *testing.T) {
	c := serving(t)
	c.opts.RequireScheme = []string{"digest"}
	p := jute.AuthPacket{Scheme: "digest", Auth: []byte("a:b")}
	c.Bytes(requestFrame(-4, messages.OpAuth, p.Append(nil)...), 0)
	c.Bytes(requestFrame(2, messages.OpGetData), 0)
	if batch := taken(c); len(batch) != 1 || len(batch[0].Identities) != 2 {
		t.Errorf("got %+v", batch)
	}
	for _, op := range []messages.OpCode{messages.OpGetData, messages.OpPing, messages.OpCloseSession} {
		c = serving(t)
		c.opts.RequireScheme = []string{"digest"}
		c.identities = append(c.identities, messages.Identity{Scheme: messages.SchemeSuper}) // as proved by another scheme
		c.Bytes(requestFrame(1, op), 0)
		wantClosed(t, c, "enforce.auth")
	}
}

// A server that only serves reads wants clients that are content with that, tells them so, and answers a lone check, which
// otherwise ends the connection, like any other write.
func TestConnOfAReadOnlyServer(t *testing.T) {
	o := stage.DefaultConnOptions()
	o.ReadOnly = true
	for _, r := range []jute.ConnectRequest{{}, {HasReadOnly: true}} {
		c := NewConn(7, "127.0.0.1:4000", o, actortest.Auth(t), func() messages.Zxid { return 100 })
		if out := c.Bytes(jutetest.Frame(r.Append(nil)), 0); out != nil || len(c.out.frames) > 0 {
			t.Errorf("%+v got an answer", r)
		}
		wantClosed(t, c, "read-only mode")
	}
	c := NewConn(7, "127.0.0.1:4000", o, actortest.Auth(t), func() messages.Zxid { return 100 })
	r := jute.ConnectRequest{HasReadOnly: true, ReadOnly: true}
	c.Bytes(jutetest.Frame(r.Append(nil)), 0)
	c.SessionReady(&messages.SessionReady{Session: 9, Timeout: 10000, Password: make([]byte, 16)}, 0)
	written := c.TakeOutput()
	answer, err := jute.DecodeConnectResponse(written.Next()[4:])
	if err != nil || !answer.ReadOnly || answer.Session != 9 {
		t.Errorf("the client is told %+v, %v", answer, err)
	}
	c.Bytes(requestFrame(1, messages.OpCheck), 0)
	c.Bytes(requestFrame(2, messages.OpGetData), 0)
	if got := taken(c); len(got) != 2 {
		t.Errorf("%d of two requests were read", len(got))
	}
}

// taken is what the connection has read since the last call.
func taken(c *Conn) []messages.Request {
	if batch := c.TakeRequests(); batch != nil {
		return batch.Items
	}
	return nil
}

// A client that has proved too much is told so, and goes on as who it was.
func TestConnGoesOnWithoutTheIdentitiesThatAreTooMany(t *testing.T) {
	c := serving(t)
	c.auth.SetLimits(auth.Limits{IdentityBytes: 100}, nil)
	for _, user := range []string{"bob", strings.Repeat("u", 100)} {
		p := jute.AuthPacket{Scheme: "digest", Auth: []byte(user + ":pw")}
		out := c.Bytes(requestFrame(messages.XidAuth, messages.OpAuth, p.Append(nil)...), 0)
		d := jute.NewDecoder(c.TakeOutput().frames[4:])
		wrong := user != "bob"
		if h := jute.DecodeReplyHeader(&d); (h.Err == messages.ErrAuthFailed) != wrong || (len(out) == 0) != wrong {
			t.Errorf("%.5s is answered %v, and %d messages are sent", user, h.Err, len(out))
		}
	}
	c.Bytes(requestFrame(1, messages.OpPing), 0)
	if ids := c.TakeRequests().Items[0].Identities; len(ids) != 2 || !strings.HasPrefix(ids[1].ID, "bob:") {
		t.Errorf("the client is %v", ids)
	}
}

// A client that wants another ensemble is disconnected without an answer, so that it tries its next server.
func TestConnOfAnotherEnsemble(t *testing.T) {
	for names, want := range map[string]map[string]bool{
		"":       {"": true, "blue": true},
		"red":    {"": true, "red": true, "blue": false, "red,green": false},
		"red,up": {"red": true, "up": true, "green": false},
	} {
		for asked, stays := range want {
			e := &auth.Ensemble{}
			if names != "" {
				e.Names = strings.Split(names, ",")
			}
			reg, err := auth.NewRegistry(e)
			if err != nil {
				t.Fatal(err)
			}
			c := serving(t)
			c.auth = reg
			p := jute.AuthPacket{Scheme: auth.SchemeEnsemble, Auth: []byte(asked)}
			c.Bytes(requestFrame(messages.XidAuth, messages.OpAuth, p.Append(nil)...), 0)
			_, _, closing := c.Closing()
			if answered := c.TakeOutput().Bytes > 0; closing == stays || answered != stays || len(c.identities) != 1 || c.authFailed {
				t.Errorf("%q at the ensemble %q: closing %v, answered %v, known as %v", asked, names, closing, answered, c.identities)
			}
		}
	}
}

// A leader's ticks are not aligned with those of its followers, so one report per tick could expire a session up to a tick early.
func TestConnOfAnEnsembleMemberReportsActivityPromptly(t *testing.T) {
	c := serving(t)
	c.opts.PromptTouches = true
	for ms := int64(0); ms < 6000; ms += 10 {
		c.Bytes(requestFrame(-2, messages.OpPing), ms*1000)
		if age := ms - c.touched; age > int64(c.timeout)/jute.TouchesPerTimeout {
			t.Fatalf("at %d ms the last reported activity is %d ms old", ms, age)
		}
	}
}

// Pause reports whether a connection with the smallest share should stop reading. outstanding counts the unanswered requests of the whole
// server, and pending the bytes of output that the client has not taken.
func (c *Conn) Pause(outstanding int64, pending int) bool {
	p := pressure{
		mustWait: c.inputWaits(), backedUp: pending > c.opts.PendingOutput,
		forwarded: c.outstanding, share: fewRequests, unused: c.opts.OutstandingLimit - outstanding,
	}
	return p.intake() != intakeRead
}
