package restore

import (
	"fmt"
	"io"
	"math"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/messages"
	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/members"
)

func TestUploadMustFitIntoMemoryAfterDecompression(t *testing.T) {
	fsys, large := disktest.New(t, "/d"), tree.New()
	for i := range 16 {
		create := &messages.CreateTxn{Path: fmt.Sprintf("/%d", i), Data: make([]byte, 256<<10), ACL: messages.WorldACL(messages.PermAll)}
		disktest.Must(t, large.Apply(&messages.TxnHeader{Zxid: messages.Zxid(i + 1)}, create, &tree.Result{}))
	}
	info, err := file.SaveTree(fsys, "/d/upload", large, disktest.DatabaseID, file.Of(large.Summary(), time.UnixMilli(1), "", ""))
	disktest.Must(t, err)
	_, _, err = loadWithin(fsys, "/d/upload", 2<<20)
	if info.FileBytes > 1<<20 || err == nil || statusOf(err) != http.StatusInsufficientStorage || strings.Contains(err.Error(), "/d/") {
		t.Errorf("4 MiB of data in a file of %d bytes, with 2 MiB of memory: %v", info.FileBytes, err)
	}
	for want, free := range []int64{5 << 20, 2 << 20} {
		before := forcedCollections()
		loaded, _, err := loadCollecting(fsys, "/d/upload", func() int64 { return free + (forcedCollections()-before)*(3<<20) })
		if got := forcedCollections() - before; err != nil || loaded.Digest() != large.Digest() || got != int64(want) {
			t.Errorf("with %d free bytes and 3 MiB of garbage: %v after %d collections, want %d", free, err, got, want)
		}
	}
}

func forcedCollections() int64 {
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.NumForcedGC)
}

func TestMemoryIsMeasuredWithoutACollection(t *testing.T) {
	before := forcedCollections()
	if bytes := memoryForTree(); bytes <= 0 || forcedCollections() != before {
		t.Errorf("%d bytes after %d collections", bytes, forcedCollections()-before)
	}
}

func TestAvailableMemory(t *testing.T) {
	machine := &fstest.MapFile{Data: []byte("MemTotal:  9 kB\nMemAvailable:    4 kB\n")}
	for want, c := range map[int64]struct {
		root  fstest.MapFS
		limit int64
	}{
		math.MaxInt64: {},
		4096 + 10:     {fstest.MapFS{"proc/meminfo": machine}, 9 << 10},
		2000 - 100:    {fstest.MapFS{"proc/meminfo": machine}, 2000},
	} {
		if got := availableMemory(c.root, c.limit, runtimeMemory{live: 100, reusable: 10}); got != want {
			t.Errorf("%d bytes, want %d", got, want)
		}
	}
}

// onRead is an empty reader that calls a function.
type onRead func()

func (f onRead) Read([]byte) (int, error) {
	f()
	return 0, io.EOF
}

// The second upload arrives in the middle of the first. Each has its own file, and there is space for only one of them.
func TestUploadsShareTheFreeSpace(t *testing.T) {
	const size = 4 << 20
	memory := disktest.New(t, "/d")
	memory.Capacity = spareBytes + size + size/4
	s := New(Options{FS: memory, Dir: "/d", Members: members.New(members.Options{})})
	upload := func(body io.Reader, received func()) error {
		_, err := s.source(t.Context(), &Request{}, &members.Request{Body: body}, func(string) error {
			received()
			return io.ErrClosedPipe
		})
		return err
	}
	half, files := strings.Repeat("x", size/2), 0
	second := onRead(func() {
		_ = upload(strings.NewReader("x"), func() {
			names, _ := memory.ReadDir("/d")
			files = len(names)
			_, _ = s.receive("/d/other", strings.NewReader(half))
		})
	})
	rest := strings.NewReader(half)
	err := upload(io.MultiReader(strings.NewReader(half), second, rest), func() {})
	if files != 2 || statusOf(err) != http.StatusInsufficientStorage || rest.Len() == 0 {
		t.Errorf("%v, with %d files and %d bytes unread", err, files, rest.Len())
	}
}

func TestSpaceIsReservedForATreeWithoutASnapshot(t *testing.T) {
	const size = 100_000
	present := tree.New()
	txn := &messages.CreateTxn{Path: "/a", Data: make([]byte, size), ACL: messages.WorldACL(messages.PermAll)}
	if err := present.Apply(&messages.TxnHeader{Zxid: 1}, txn, &tree.Result{}); err != nil {
		t.Fatal(err)
	}
	view := &actors.View{Tree: tree.NewShared(present)}
	s := New(Options{View: func() *actors.View { return view }, Members: members.New(members.Options{})})
	if got := s.presentBytes(); got < size || got > 2*size {
		t.Errorf("%d bytes are reserved for the backup of %d", got, size)
	}
}
