package zookeeper_test

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/adler32"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/zookeeper"
)

// writeLarge writes a snapshot with the given number of 100-byte nodes, a thousand per parent.
func writeLarge(b *testing.B, dir string, nodes int) {
	if err := os.MkdirAll(filepath.Join(dir, "version-2"), 0o755); err != nil {
		b.Fatal(err)
	}
	f, err := os.Create(filepath.Join(dir, "version-2", "snapshot.1000000"))
	if err != nil {
		b.Fatal(err)
	}
	defer f.Close()
	sum := adler32.New()
	w := bufio.NewWriterSize(io.MultiWriter(f, sum), 1<<20)
	data := bytes.Repeat([]byte("x"), 100)
	var rec []byte
	node := func(path string, data []byte, zxid int64, children int32) {
		rec = jute.AppendLong(jute.AppendBuffer(jute.AppendString(rec[:0], path), data), -1)
		rec = jute.AppendLong(jute.AppendLong(jute.AppendLong(jute.AppendLong(rec, zxid), zxid), 1700000000000), 1700000000000)
		rec = jute.AppendInt(jute.AppendInt(jute.AppendInt(rec, 0), children), 0)
		rec = jute.AppendLong(jute.AppendLong(rec, 0), zxid)
		_, _ = w.Write(rec)
	}
	head := jute.AppendLong(jute.AppendInt(jute.AppendInt(nil, 0x5a4b534e), 2), -1)
	_, _ = w.Write(jute.AppendInt(jute.AppendInt(head, 0), 0)) // no sessions and no ACLs
	node("", []byte{}, 0, 1)
	for n := 0; n < nodes; n++ {
		parent := "/service" + strconv.Itoa(n/1000)
		if n%1000 == 0 {
			node(parent, nil, int64(n+1), 999)
			continue
		}
		node(fmt.Sprintf("%s/member-%010d", parent, n%1000), data, int64(n+1), 0)
	}
	_, _ = w.Write(jute.AppendString(nil, "/"))
	if err := w.Flush(); err != nil {
		b.Fatal(err)
	}
	if _, err := f.Write(jute.AppendString(binary.BigEndian.AppendUint64(nil, uint64(sum.Sum32())), "/")); err != nil {
		b.Fatal(err)
	}
}

// BenchmarkRead reads a data directory with a million nodes. "peak/tree" is the ratio of peak memory to the memory of the finished
// tree.
func BenchmarkRead(b *testing.B) {
	dir := b.TempDir()
	writeLarge(b, dir, 1_000_000)
	var before, after runtime.MemStats
	for b.Loop() {
		runtime.GC()
		runtime.ReadMemStats(&before)
		begin := time.Now()
		s, err := zookeeper.Read(disk.OSFS{}, zookeeper.ReadOptions{DataDir: dir})
		if err != nil {
			b.Fatal(err)
		}
		took := time.Since(begin)
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		runtime.GC()
		runtime.ReadMemStats(&after)
		live := float64(after.HeapAlloc - before.HeapAlloc)
		b.ReportMetric(live/(1<<20), "tree-MB")
		b.ReportMetric(float64(m.Sys-m.HeapReleased)/live, "peak/tree")
		b.ReportMetric(took.Seconds(), "s/read")
		runtime.KeepAlive(s)
	}
}
