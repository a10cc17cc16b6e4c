package e2e_test

import (
	"bytes"
	"encoding/binary"
	"io"
	"slices"
	"testing"

	"github.com/go-faster/city"
	"github.com/klauspost/compress/zstd"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// compressedBlock returns frames as one ZSTD block of ClickHouse's compressed stream.
func compressedBlock(frames []byte) []byte {
	const methodZSTD, headerSize = 0x90, 9
	le, data := binary.LittleEndian, zstd.EncodeTo(nil, frames)
	block := slices.Concat([]byte{methodZSTD}, le.AppendUint32(nil, uint32(headerSize+len(data))), le.AppendUint32(nil, uint32(len(frames))))
	block = append(block, data...)
	sum := city.CH128(block)
	return slices.Concat(le.AppendUint64(nil, sum.Low), le.AppendUint64(nil, sum.High), block)
}

// One TLS record or compressed block holds far more requests than globalOutstandingLimit. They must not all get ahead of a quiet client
// (L11). The disk hangs until that client's write is in the pipeline, so the count does not depend on the speed of the machine.
func TestFloodInTLSAndCompressedStreams(t *testing.T) {
	t.Parallel()
	t.Run("TLS", func(t *testing.T) { checkFlood(t, true, false) })
	t.Run("compressed", func(t *testing.T) { checkFlood(t, false, true) })
	t.Run("both", func(t *testing.T) { checkFlood(t, true, true) })
}

func checkFlood(t *testing.T, secure, compressed bool) {
	const limit, flooders, writes = 20, 3, 600
	s := &secureServer{t: t, by: newIssuer(t, "CA"), Member: servertest.New(t, servertest.Options{Faults: true}).Members[0]}
	s.by.renew(s.Member)
	s.Set("secureClientPort=0", "secureClientPortAddress=127.0.0.1", "ssl.keyStore.location="+keyFile(s.Member),
		"ssl.trustStore.location="+trustFile(s.Member), "keeper.compatible=true", number("globalOutstandingLimit=%d", limit))
	s.Restart()

	ping := jutetest.Ping()
	write := jutetest.Request(1, messages.OpSetData, (&jute.SetDataRequest{Path: "/", Version: -1}).Append(nil))
	flood := slices.Concat(write, ping, bytes.Repeat(write, writes-1))
	if compressed {
		flood = compressedBlock(flood)
	}
	var busy []*servertest.Wire
	for range flooders {
		busy = append(busy, s.floodWire(secure, compressed))
	}
	quiet := servertest.SessionWire(t, s.Address(), servertest.Timeout)
	reader := s.Connect()

	s.Disk().Hang()
	defer s.Disk().Release()
	for _, w := range busy {
		w.Send(flood)
		if _, err := w.Read(make([]byte, 1)); err != nil {
			t.Fatalf("no reply to the ping in the flood: %v", err)
		}
		go func() { _, _ = io.Copy(io.Discard, w) }()
	}
	quiet.Send(slices.Concat(write, ping))
	if _, err := quiet.Reply(messages.XidPing); err != nil {
		t.Fatalf("no reply to the quiet client's ping: %v", err)
	}
	s.Disk().Release()

	h, err := quiet.Next()
	if err != nil || h.Err != messages.ErrOK {
		t.Fatalf("the quiet client's write returns %v, %v", h.Err, err)
	}
	// Without replies, no connection can forward more than the limit.
	if ahead := jute.DecodeStat(h.Decoder()).Version - 1; ahead < flooders || ahead > flooders*limit {
		t.Errorf("the quiet client waits for %d transactions, want %d to %d", ahead, flooders, flooders*limit)
	}
	servertest.Eventually(t, "the whole flood is committed", func() bool {
		stat, err := reader.Exists(servertest.Context(t), "/")
		return err == nil && stat.Version == flooders*writes+1
	})
}

// floodWire returns a connection with a new session.
func (s *secureServer) floodWire(secure, compressed bool) (w *servertest.Wire) {
	s.t.Helper()
	if secure {
		config := s.settings(s.by, "client")
		config.DynamicRecordSizingDisabled = true // even the first record has the maximum size
		var err error
		if w, err = dialSecure(s.t, s.Server().SecureClientAddress(), config); err != nil {
			s.t.Fatal(err)
		}
	} else {
		w = servertest.DialWire(s.t, s.Address())
	}
	r := jute.ConnectRequest{Timeout: int32(servertest.Timeout.Milliseconds()), Password: make([]byte, messages.PasswordLength)}
	if compressed {
		r.ProtocolVersion = 10
	}
	w.Send(jutetest.Frame(r.Append(nil)))
	if _, err := w.Frame(); err != nil {
		s.t.Fatalf("handshake: %v", err)
	}
	return w
}
