package keeperwire

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/go-faster/city"
	"github.com/klauspost/compress/zstd"
	"pgregory.net/rapid"

	"github.com/troupekeeper/troupe/messages"
)

const testLimit = 1 << 20

var be = binary.BigEndian

// block returns a block with a valid checksum, whatever its contents.
func block(method byte, data []byte, raw int) []byte {
	b := binary.LittleEndian.AppendUint32([]byte{method}, uint32(len(data)+9))
	b = append(binary.LittleEndian.AppendUint32(b, uint32(raw)), data...)
	sum := city.CH128(b)
	return append(binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(nil, sum.Low), sum.High), b...)
}

func compress(method byte, raw []byte) []byte {
	switch method {
	case methodLZ4:
		return compressTail(bytes.Clone(raw), 0)
	case methodZSTD:
		return block(method, zstd.EncodeTo(nil, raw), len(raw))
	}
	return block(method, raw, len(raw))
}

// message returns a frame with a 64-bit xid if wide is true, and otherwise with the xid's low 32 bits.
func message(wide bool, xid int64, body []byte) []byte {
	b := be.AppendUint32(nil, uint32(xid))
	if wide {
		b = be.AppendUint64(nil, uint64(xid))
	}
	return slices.Concat(be.AppendUint32(nil, uint32(len(b)+len(body))), b, body)
}

func readAll(s *Stream, chunks ...[]byte) (plain []byte, err error) {
	for _, chunk := range chunks {
		s.Feed(chunk)
		for ok := true; ok; {
			var part []byte
			if part, ok, err = s.Read(testLimit); err != nil {
				return plain, err
			}
			plain = append(plain, part...)
		}
	}
	return plain, nil
}

func cut(t *rapid.T, b []byte) (chunks [][]byte) {
	for len(b) > 0 {
		n := rapid.IntRange(1, len(b)).Draw(t, "chunk")
		chunks, b = append(chunks, b[:n]), b[n:]
	}
	return chunks
}

func TestReadsABlockOfClickHouse(t *testing.T) {
	captured, _ := hex.DecodeString("5b331ad82102b38940e312b355256dd8823100000026000000f017" +
		"000000220000000100000004000000152f6b65657065722f666561747572655f666c61677300")
	plain, err := readAll(NewStream(Format{Compressed: true}), captured)
	if want := captured[headerSize+2:]; err != nil || !bytes.Equal(plain, want) {
		t.Errorf("got %x, %v; want %x", plain, err, want)
	}
}

func TestRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f := Format{Compressed: rapid.Bool().Draw(t, "compressed"), Xid64: rapid.Bool().Draw(t, "wide"), Tracing: rapid.Bool().Draw(t, "tracing")}
		xids := []int64{-2, -4, -8, 1, math.MaxInt32}
		if f.Xid64 {
			xids = append(xids, 1<<31, 1<<32+1, 1<<32-1, 1<<32-2, math.MaxInt64, math.MinInt64)
		}
		var sent, want []byte
		var replies [][]byte
		for _, xid := range rapid.SliceOfN(rapid.SampledFrom(xids), 1, 8).Draw(t, "xids") {
			body := append(be.AppendUint32(nil, uint32(messages.OpGetData)), rapid.SliceOf(rapid.Byte()).Draw(t, "body")...)
			sent, replies = append(sent, message(f.Xid64, xid, body)...), append(replies, message(f.Xid64, xid, body))
			if xid > 0 || xid < math.MinInt32 {
				xid &= math.MaxInt32
			}
			want = append(want, message(false, xid, body)...)
			if f.Tracing {
				sent = append(sent, rapid.SampledFrom([]string{"\x00", "\x01id\n7\n\n1\n", "\x01id\n7\na\\nb\n0\n"}).Draw(t, "context")...)
			}
		}
		if raw := sent; f.Compressed {
			sent = nil
			for _, part := range cut(t, raw) {
				sent = append(sent, compress(rapid.SampledFrom([]byte{methodStored, methodLZ4, methodZSTD}).Draw(t, "method"), part)...)
			}
		}
		s := NewStream(f)
		if got, err := readAll(s, cut(t, sent)...); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("requests: got %x, %v; want %x", got, err, want)
		}
		checkEcho(t, s, want, replies)
	})
}

// checkEcho writes a ConnectResponse and the plain frames, and compares the client's view with replies.
func checkEcho(t *rapid.T, s *Stream, plain []byte, replies [][]byte) {
	greeting := message(false, 12, make([]byte, 33))
	var out []byte
	for _, chunk := range cut(t, slices.Concat(greeting, plain)) {
		out = s.Write(out, chunk)
	}
	out, ok := bytes.CutPrefix(out, greeting)
	if !ok || len(s.xids) > 0 {
		t.Fatalf("the ConnectResponse was changed, or xids remain: %x, %v", out, s.xids)
	}
	if !s.Compressed {
		if want := slices.Concat(replies...); !bytes.Equal(out, want) {
			t.Fatalf("replies: got %x, want %x", out, want)
		}
		return
	}
	client := reader{blocks: out}
	for _, want := range replies {
		var got []byte
		for len(got) < len(want) {
			if ok, err := client.nextBlock(testLimit); !ok {
				t.Fatalf("missing block: %v", err)
			}
			got = append(got, client.plain...)
		}
		if !bytes.Equal(got, want) {
			t.Fatalf("the blocks of a reply hold %x, want %x", got, want)
		}
	}
}

func TestReplyMayOvertake(t *testing.T) {
	var q xidQueue
	first, second := q.narrow(1<<40+1), q.narrow(1<<40+2)
	if a, b := q.widen(second), q.widen(first); a != 1<<40+2 || b != 1<<40+1 {
		t.Errorf("got the xids %#x and %#x", a, b)
	}
}

func TestRejectsInvalidInput(t *testing.T) {
	compressed, tracing := Format{Compressed: true}, Format{Tracing: true}
	request := message(false, 1, make([]byte, 4))
	damaged := compress(methodLZ4, request)
	damaged[len(damaged)-1] ^= 1
	for _, c := range []struct {
		format Format
		input  []byte
		want   string
	}{
		{compressed, damaged, "checksum mismatch"},
		{compressed, block(0x91, request, len(request)), "unknown method"},
		{compressed, block(methodZSTD, request, math.MaxInt32)[:headerSize], "the maximum is"},
		{compressed, block(methodLZ4, request, testLimit), "cannot expand"},
		{compressed, block(methodStored, request, 3), "cannot expand"},
		{compressed, block(methodLZ4, make([]byte, 5000), 10)[:headerSize], "cannot expand"},
		{compressed, block(methodLZ4, []byte{0xff, 0xff}, 100), "invalid compressed block"},
		{compressed, block(methodZSTD, zstd.EncodeTo(nil, make([]byte, 1<<20)), 100), "invalid compressed block"},
		{compressed, block(methodZSTD, zstd.EncodeTo(nil, request), 100), "its header specifies 100"},
		{tracing, slices.Concat(request, []byte{2}), "has_context is 2"},
		{tracing, slices.Concat(request, []byte{1}, make([]byte, maxContextSize+1)), "longer than"},
		{Format{Xid64: true}, request, "too short"},
		{tracing, []byte{0xff, 0, 0, 0}, "too short"},
	} {
		if _, err := readAll(NewStream(c.format), c.input); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("input %.40x: got %v, want an error with %q", c.input, err, c.want)
		}
	}
}

func FuzzRead(f *testing.F) {
	request := append(message(true, 1, make([]byte, 8)), "\x01a\nb\nc\nd\n"...)
	f.Add(byte(methodStored), request, uint16(len(request)))
	f.Add(byte(methodZSTD), zstd.EncodeTo(nil, request), uint16(len(request)))
	f.Add(byte(methodLZ4), compress(methodLZ4, request)[headerSize:], uint16(len(request)))
	f.Fuzz(func(t *testing.T, method byte, data []byte, raw uint16) {
		plain, _ := readAll(NewStream(Format{Compressed: true, Xid64: true, Tracing: true}), block(method, data, int(raw)))
		if len(plain) > int(raw) {
			t.Errorf("a block of %d bytes yielded %d", raw, len(plain))
		}
	})
}
