package restore

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/members"
)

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
	s := New(&feature.Env{FS: memory, Config: config.Default(), Members: members.New(members.Options{})}, nil, nil, nil)
	s.dir = "/d"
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
	if files != 2 || feature.StatusOf(err) != http.StatusInsufficientStorage || rest.Len() == 0 {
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
	s := &Service{env: &feature.Env{View: func() *actors.View { return view }}}
	if got := s.presentBytes(); got < size || got > 2*size {
		t.Errorf("%d bytes are reserved for the backup of %d", got, size)
	}
}
