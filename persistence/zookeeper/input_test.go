package zookeeper

import (
	"bytes"
	"encoding/binary"
	"io"
	"runtime"
	"testing"

	"github.com/klauspost/compress/snappy"

	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
)

// FuzzNodes reads arbitrary bytes as a leader's snapshot. Any resulting tree must survive a round trip through a Troupe snapshot.
func FuzzNodes(f *testing.F) {
	f.Add(written(f, sampleTree(f), WriteOptions{})[snapshotHeader:])
	f.Add(written(f, tree.New(), WriteOptions{})[snapshotHeader:])
	f.Fuzz(func(t *testing.T, in []byte) {
		b := NewBuilder()
		if b.ReadNodes(bytes.NewReader(in)) != nil {
			return
		}
		if made, err := b.Finish(b.newest); err == nil && reloaded(t, made).Digest() != made.Digest() {
			t.Error("another tree comes out of a snapshot")
		}
	})
}

// FuzzTransactions applies arbitrary length-prefixed transactions to a tree.
func FuzzTransactions(f *testing.F) {
	for seed := range uint64(3) {
		m := small(f, seed)
		var bodies []byte
		for name, b := range m.files() {
			if !bytes.HasPrefix([]byte(name), []byte(logPrefix)) {
				continue
			}
			for b = b[logHeader:]; len(b) > recordHead && binary.BigEndian.Uint32(b[8:]) > 0; {
				n := int(binary.BigEndian.Uint32(b[8:]))
				bodies = jute.AppendBuffer(bodies, b[recordHead:recordHead+n])
				b = b[recordHead+n+1:]
			}
		}
		f.Add(bodies)
	}
	f.Fuzz(func(t *testing.T, in []byte) {
		b, last := NewBuilder(), txn.Txn{}
		for d := jute.NewDecoder(in); d.Err() == nil && len(d.Rest()) > 0; {
			body, _ := d.View()
			x, err := txn.Decode(body)
			if err != nil || b.Apply(&x) != nil {
				return
			}
			last = x
		}
		if made, err := b.Finish(last.Header.Zxid); err == nil && reloaded(t, made).Digest() != made.Digest() {
			t.Error("another tree comes out of a snapshot")
		}
	})
}

// FuzzFolder reads arbitrary bytes as a snapshot and a log.
func FuzzFolder(f *testing.F) {
	m := steady(f, 5)
	m.snapshot()
	m.more(3)
	m.rollLog()
	f.Add(m.files()["snapshot.5"], m.files()["log.6"])
	f.Fuzz(func(t *testing.T, snapshot, log []byte) {
		m := newModel(t, 0)
		m.write("snapshot.5", snapshot)
		m.write("log.6", log)
		if s, err := m.read(); err == nil && reloaded(t, s.Tree).Digest() != s.Tree.Digest() {
			t.Error("another tree comes out of a snapshot")
		}
	})
}

// snappyStream compresses data in the stream format of snappy-java.
func snappyStream(plain []byte, block int) []byte {
	b := append([]byte(snappyMagic), 0, 0, 0, 1, 0, 0, 0, 1)
	for len(plain) > 0 {
		n := min(block, len(plain))
		b = jute.AppendBuffer(b, snappy.Encode(nil, plain[:n]))
		plain = plain[n:]
	}
	return b
}

func TestSnappy(t *testing.T) {
	plain := bytes.Repeat([]byte("a stream that is longer than its blocks. "), 1000)
	packed := snappyStream(plain, 1000)
	r, err := newSnappyReader(bytes.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, plain) {
		t.Errorf("%d bytes of %d came back: %v", len(got), len(plain), err)
	}
	for _, n := range []int{3, snappyHeader + 2, len(packed) - 1} {
		if r, err := newSnappyReader(bytes.NewReader(packed[:n])); err == nil {
			if _, err := io.ReadAll(r); err == nil {
				t.Errorf("%d bytes of %d are read as a whole stream", n, len(packed))
			}
		}
	}
	huge := append([]byte(snappyMagic), 0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, 6, 0xff, 0xff, 0xff, 0xff, 0x0f, 0)
	if r, err := newSnappyReader(bytes.NewReader(huge)); err != nil {
		t.Error(err)
	} else if _, err := io.ReadAll(r); err == nil {
		t.Error("a block of 6 bytes that claims to hold 4 GiB is accepted")
	}
}

func FuzzSnappy(f *testing.F) {
	f.Add(snappyStream([]byte("something, something, something"), 20))
	f.Fuzz(func(t *testing.T, in []byte) {
		if r, err := newSnappyReader(bytes.NewReader(in)); err == nil {
			if n, _ := io.Copy(io.Discard, r); n > int64(maxSnappyRatio*len(in)) {
				t.Errorf("%d bytes give %d", len(in), n)
			}
		}
	})
}

// TestOversizedLengths checks that a length field larger than the stream does not cause a large allocation.
func TestOversizedLengths(t *testing.T) {
	huge := []byte{0x7f, 0xff, 0xff, 0xff}
	none := make([]byte, 8) // no sessions and no ACLs
	for name, in := range map[string][]byte{
		"sessions": huge,
		"ACLs":     append(make([]byte, 4), huge...),
		"entries":  append(append(make([]byte, 4), 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 9), huge...),
		"path":     append(bytes.Clone(none), huge...),
		"data":     append(append(bytes.Clone(none), 0, 0, 0, 0), huge...),
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		if err := NewBuilder().ReadNodes(bytes.NewReader(in)); err == nil {
			t.Errorf("%s: no error", name)
		}
		runtime.ReadMemStats(&after)
		if took := after.TotalAlloc - before.TotalAlloc; took > 1<<20 {
			t.Errorf("%s: %d bytes were taken for %d", name, took, len(in))
		}
	}
}
