package zookeeper_test

import (
	"bufio"
	"bytes"
	"io"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/zookeeper"
	"github.com/troupekeeper/troupe/persistence/zookeeper/fixturetest"
	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
)

// follower is a minimal observer. It builds the tree from a leader's stream, and checks every digest after UPTODATE.
type follower struct {
	*testing.T
	b       *zookeeper.Builder
	tree    *tree.Tree
	v       *zookeeper.Verifier
	last    messages.Zxid
	checked int
}

func (f *follower) play(stream []byte) {
	r := bufio.NewReader(bytes.NewReader(stream))
	for {
		p, err := fixturetest.ReadPacket(r)
		if err == io.EOF {
			return
		}
		if err != nil {
			f.Fatal(err)
		}
		switch p.Kind {
		case fixturetest.Snapshot:
			f.b = zookeeper.NewBuilder()
			if err := f.b.ReadNodes(r); err != nil {
				f.Fatal(err)
			}
			end := make([]byte, 14)
			if _, err := io.ReadFull(r, end); err != nil || string(end[4:]) != "BenWasHere" {
				f.Fatalf("the snapshot ends before %q: %v", end, err)
			}
			f.last = p.Zxid
		case fixturetest.Proposal, fixturetest.Inform:
			f.apply(p.Data)
		case fixturetest.UpToDate:
			if f.tree != nil {
				continue
			}
			if f.tree, err = f.b.Finish(f.last); err != nil {
				f.Fatal(err)
			}
			f.v = zookeeper.NewVerifier(f.tree)
		}
	}
}

func (f *follower) apply(data []byte) {
	t, err := txn.Decode(data)
	if err != nil {
		f.Fatal(err)
	}
	f.last = max(f.last, t.Header.Zxid)
	if f.tree == nil {
		if err := f.b.Apply(&t); err != nil {
			f.Fatal(err)
		}
		return
	}
	if end, ok := t.Body.(*messages.CloseSessionTxn); ok && len(end.Paths) == 0 {
		end.Paths = f.tree.Ephemerals(t.Header.Session)
	}
	f.v.Before(&t.Header, t.Body)
	if err := f.tree.Apply(&t.Header, t.Body, &tree.Result{}); err != nil {
		f.Fatal(err)
	}
	if sum := f.v.After(); t.Checked {
		if f.checked++; sum != t.Digest {
			f.Fatalf("%v %v: the digest is %x, ZooKeeper has %x", t.Header.Zxid, t.Header.Op, sum, t.Digest)
		}
	}
}

// TestLeadersStream builds the tree from streams recorded from real leaders. Each has a fuzzy snapshot, the transactions that ran
// during it, and later transactions, which are applied as in a running server.
func TestLeadersStream(t *testing.T) {
	for _, name := range []string{"peer-3.4.14", "peer-3.8.4", "peer-3.9.5"} {
		t.Run(name, func(t *testing.T) {
			f := &follower{T: t}
			f.play(fixturetest.Unpacked(t, name+".1"))
			f.play(fixturetest.Unpacked(t, name+".2"))
			fixturetest.Compare(t, f.tree, fixturetest.Read(t, name))
			if got, all := f.v.Sum(), zookeeper.Digest(f.tree); got != all {
				t.Errorf("the digest that was kept is %x, that of the tree %x", got, all)
			}
			if f.checked == 0 && name != "peer-3.4.14" {
				t.Error("no digest was compared")
			}
			t.Logf("%d digests fitted", f.checked)
		})
	}
}
