package final

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Each transaction replaces a deep node and its only child, which is named after the transaction. A reply must list the child that
// belongs to the zxid in its header, although it is decoded while the tree changes and the cache evicts its list.
func TestConcurrentReadersSeeTheListOfTheirZxid(t *testing.T) {
	l, path := newListTest(t), ""
	for range 20 {
		path += "/deep"
		l.apply(createTxn(path))
	}
	name := func(zxid messages.Zxid) string { return fmt.Sprint(int64(zxid), strings.Repeat("x", lendAbove)) }
	l.apply(createTxn(path + "/" + name(l.f.tree.LastZxid()+1)))
	replace := func(tr *tree.Tree) {
		last := tr.LastZxid()
		l.apply(deleteTxn(path+"/"+name(last)), deleteTxn(path), createTxn(path), createTxn(path+"/"+name(last+1)))
	}
	var readers sync.WaitGroup
	var reads atomic.Int64
	for range 4 {
		readers.Go(func() {
			q := jute.PathWatch{Path: []byte(path)}
			for range 200 {
				request := messages.Request{Conn: 1, Op: messages.OpGetChildren, Body: q.Append(nil)}
				_, out := l.direct.Answer([]messages.Request{request}, func() bool { return true })
				if reads.Add(1)%5 == 0 {
					l.direct.tree.Write(replace)
					l.f.reader.lists.dropUnused()
				}
				d := jute.NewDecoder(out.Join()[20:])
				if got := d.Strings(); len(got) != 1 || got[0] != name(out.Last) {
					t.Errorf("at zxid %d the children are %.8q", int64(out.Last), got)
					return
				}
			}
		})
	}
	readers.Wait()
}
