package connection

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/internal/keeperwire"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
)

const testKeeperLimit = 4 << 20

func keeperConn(t *testing.T) *Conn {
	t.Helper()
	c := testConn(t)
	c.opts.Keeper, c.opts.KeeperMaxFrame = stage.NewKeeper(true), testKeeperLimit
	return c
}

// handshake returns ClickHouse's handshake. Its length does not count the options.
func handshake(version int32, options ...byte) []byte {
	r := jute.ConnectRequest{ProtocolVersion: version, Password: make([]byte, 16), HasReadOnly: true, ReadOnly: true}
	return slices.Insert(jutetest.Frame(r.Append(nil)), 8, options...)
}

// deliver passes the input in chunks of the given size, opens the session when it is requested, and returns the notices.
func deliver(c *Conn, input []byte, size int) (notices []any) {
	for chunk := range slices.Chunk(input, size) {
		out := c.Bytes(chunk, 0)
		if c.phase == phaseWaiting {
			out = append(out, c.SessionReady(&messages.SessionReady{Session: 9, Timeout: 10000, Password: make([]byte, 16)}, 0)...)
		}
		for c.backlogged() {
			out = append(out, c.frames(0)...)
		}
		for _, s := range out {
			if s.Slot == slotNotice {
				notices = append(notices, s.Msg)
			}
		}
	}
	return notices
}

func written(c *Conn) (all []byte) {
	for c.out.size() > 0 {
		for u := c.TakeOutput(); u.Bytes > 0; u.wrote(len(u.Next())) {
			all = append(all, u.Next()...)
		}
	}
	return all
}

func setData(xid int32, size int) []byte {
	return requestFrame(xid, messages.OpSetData, jute.AppendInt(jute.AppendBuffer(jute.AppendString(nil, "/big"), make([]byte, size)), -1)...)
}

// compressed returns frames as LZ4 blocks. The server's direction has the same format, after its first frame.
func compressed(frames []byte) []byte {
	s := keeperwire.NewStream(keeperwire.Format{Compressed: true})
	s.Write(nil, connectFrame(0, 0, 0, false))
	return s.Write(nil, frames)
}

func TestExtendedHandshakes(t *testing.T) {
	narrow := requestFrame(5, messages.OpSync, 1, 2)
	wide := jutetest.Frame(append(jute.AppendInt(jute.AppendLong(nil, 1<<32+5), int32(messages.OpSync)), 1, 2))
	for _, v := range []struct {
		version int32
		options []byte
		request []byte
	}{
		{0, nil, narrow}, {10, nil, compressed(narrow)}, {11, []byte{0}, wide}, {11, []byte{1}, compressed(wide)},
		{12, []byte{0, 0}, slices.Concat(narrow, []byte{0})}, {12, []byte{1, 0}, slices.Concat(wide, []byte{0})},
		{12, []byte{0, 1}, compressed(narrow)}, {12, []byte{1, 1}, compressed(wide)},
	} {
		for _, size := range []int{1, 7, 1000} {
			c := keeperConn(t)
			deliver(c, append(handshake(v.version, v.options...), v.request...), size)
			if got := taken(c); len(got) != 1 || got[0].Xid != 5 || !bytes.Equal(got[0].Body, []byte{1, 2}) || got[0].Keeper != (v.version != 0) {
				t.Errorf("version %d %v in chunks of %d: got %+v", v.version, v.options, size, got)
			}
			if r, err := jute.DecodeConnectResponse(written(c)[4:]); err != nil || r.ProtocolVersion != v.version || r.Session != 9 {
				t.Errorf("version %d %v: the response is %+v, %v", v.version, v.options, r, err)
			}
		}
	}
}

func TestExtendedHandshakeWithoutTheSetting(t *testing.T) {
	c := testConn(t)
	notices := deliver(c, handshake(10), 100)
	if r, _ := jute.DecodeConnectResponse(written(c)[4:]); r.ProtocolVersion != 0 || !slices.Equal(notices, []any{extendedHandshake{10}}) {
		t.Errorf("got the response %+v and the notices %v", r, notices)
	}
}

func TestOnlyClickHouseIsToldNotNow(t *testing.T) {
	for _, readOnly := range []bool{false, true} {
		c := keeperConn(t)
		if c.opts.ReadOnly = readOnly; !readOnly {
			c.opts.RejectReason = "no leader"
		}
		deliver(c, handshake(11, 1), 100)
		if r, _ := jute.DecodeConnectResponse(written(c)[4:]); r.ProtocolVersion != keeperwire.VersionNotNow || c.phase != phaseClosed {
			t.Errorf("read-only %v: got %+v in phase %d", readOnly, r, c.phase)
		}
	}
	c := keeperConn(t)
	c.opts.RejectReason = "no leader"
	deliver(c, handshake(0), 100)
	if c.out.size() > 0 {
		t.Error("a client with a plain handshake got a response")
	}
}

func TestLimitDependsOnTheClient(t *testing.T) {
	discover := requestFrame(1, messages.OpGetData, jute.AppendBool(jute.AppendString(nil, messages.KeeperFlagsPath), false)...)
	large := setData(2, 3<<20)
	for name, v := range map[string]struct {
		input   []byte
		require []string
		closed  string
	}{
		"ZooKeeper's client": {input: slices.Concat(handshake(0), large), closed: "jute.maxbuffer"},
		"after discovery":    {input: slices.Concat(handshake(0), discover, large)},
		"compressed":         {input: slices.Concat(handshake(10), compressed(large))},
		"above its limit":    {input: slices.Concat(handshake(0), discover, setData(2, testKeeperLimit)), closed: "keeper.maxRequestSize"},
		"unauthenticated":    {slices.Concat(handshake(12, 0, 0), large), []string{"digest"}, "jute.maxbuffer"},
		"unauthenticated, compressed": {
			slices.Concat(handshake(10), compressed(large)), []string{"digest"}, "invalid compressed block",
		},
	} {
		for _, size := range []int{50_000, 8 << 20} {
			t.Run(fmt.Sprint(name, size), func(t *testing.T) {
				c := keeperConn(t)
				c.opts.RequireScheme = v.require
				if deliver(c, v.input, size); v.closed != "" {
					wantClosed(t, c, v.closed)
				} else if got := taken(c); len(got) == 0 || len(got[len(got)-1].Body) != len(large)-12 {
					t.Errorf("the large request did not pass: %q", c.cause.reason)
				}
			})
		}
	}
}

func TestOversizedRequestsAreRejectedInOrder(t *testing.T) {
	multi := jute.AppendMultiHeader(nil, jute.MultiHeader{Op: messages.OpSetData})
	input := slices.Concat(handshake(0), setData(1, 10), setData(2, 2000),
		requestFrame(3, messages.OpMulti, append(multi, setData(0, 200)[12:]...)...), setData(4, 10))
	for _, size := range []int{1, 3, 100, len(input)} {
		c := testConn(t)
		c.opts.RejectOversized, c.split.Limit = true, 100
		var got []string
		for _, notice := range deliver(c, input, size) {
			h, path, _ := notice.(*oversized).describe()
			got = append(got, fmt.Sprint(h.Op, " ", path, " ", notice.(*oversized).size))
		}
		for _, r := range taken(c) {
			code := messages.ErrOK
			if r.Op == messages.OpRejected {
				code, r = stage.RejectedAs(&r)
			}
			got = append(got, fmt.Sprint(r.Xid, " ", r.Op, " ", int(code)))
		}
		want := []string{"setData /big 2024", "multi /big 233", "1 setData 0", "2 setData -8", "3 multi -8", "4 setData 0"}
		if !slices.Equal(got, want) || c.phase != phaseServing {
			t.Errorf("chunks of %d: got %q in phase %d, want %q", size, got, c.phase, want)
		}
	}
}

func TestOversizedRequestIsNotBuffered(t *testing.T) {
	c := serving(t)
	c.opts.RejectOversized = true
	input := setData(1, 2<<20)
	deliver(c, input[:len(input)-1], 60_000)
	if held := c.split.Pending() + len(c.intake.stalled) + len(c.intake.discarding.head); held > headSize || c.batch != nil {
		t.Errorf("before the last byte, %d bytes are held and the batch is %v", held, c.batch)
	}
}

func TestOversizedRequestsThatCloseTheConnection(t *testing.T) {
	for op, reject := range map[messages.OpCode]bool{messages.OpSetData: false, messages.OpSetWatches: true, messages.OpAuth: true, 77: true} {
		c := serving(t)
		c.opts.RejectOversized = reject
		if notices := deliver(c, requestFrame(1, op, make([]byte, 1<<20)...)[:1000], 1000); len(notices) != 1 {
			t.Errorf("%v: got the notices %v", op, notices)
		}
		wantClosed(t, c, "jute.maxbuffer")
	}
}

func TestCompressedInputIsExpandedInTurns(t *testing.T) {
	c := keeperConn(t)
	deliver(c, handshake(10), 100)
	c.Bytes(compressed(bytes.Repeat(setData(1, 100_000), 40)), 0)
	c.InputEnded()
	first := len(taken(c))
	if first == 0 || first > 3 || !c.backlogged() {
		t.Fatalf("the first turn yielded %d requests, and backlogged is %v", first, c.backlogged())
	}
	for c.backlogged() {
		c.frames(0)
	}
	if rest := len(taken(c)); first+rest != 40 {
		t.Errorf("got %d requests, want 40", first+rest)
	}
}

func TestTranslatedOutputKeepsSharedDataInTheBudget(t *testing.T) {
	c := keeperConn(t)
	deliver(c, handshake(11, 0), 100)
	written(c)
	data := bytes.Repeat([]byte("shared"), 100_000)
	c.Output(&messages.Output{
		Frames: jute.AppendInt(jute.AppendInt(nil, int32(4+len(data))), messages.XidWatchEvent),
		Pieces: []messages.Piece{{At: 8, Data: data, Own: true}},
	})
	inHand := c.TakeOutput()
	if b := c.out.backlog(&inHand, true); b.pieces != 1 || b.private > 2*translateSize || c.out.size() != 8+len(data)-translateSize {
		t.Errorf("after the first part: %d pieces, %d private bytes, %d bytes waiting", b.pieces, b.private, c.out.size())
	}
	got := slices.Concat(inHand.Next(), written(c))
	if want := jutetest.Frame(append(binary.BigEndian.AppendUint64(nil, 1<<64-1), data...)); !bytes.Equal(got, want) {
		t.Errorf("got %d bytes starting with %x, want %d starting with %x", len(got), got[:16], len(want), want[:16])
	}
	if b := c.out.backlog(&Unwritten{}, true); b.pieces != 0 || b.private != 0 {
		t.Errorf("at the end: %+v", b)
	}
}
