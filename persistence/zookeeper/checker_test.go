package zookeeper

import (
	"hash/crc32"
	"math"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// leader applies transactions to a tree and computes digests independently of the Checker under test.
type leader struct {
	*testing.T
	tree    *tree.Tree
	checker *Checker
	time    int64
	paths   map[string]string // the bytes of non-ASCII paths in the JVM's charset
}

func newLeader(t *testing.T) *leader {
	l := &leader{T: t, tree: tree.New(), time: 1_700_000_000_000}
	l.checker = NewChecker(l.tree)
	return l
}

func (l *leader) apply(body messages.TxnBody) {
	l.Helper()
	h := messages.TxnHeader{Session: 7, Zxid: l.tree.LastZxid() + 1, Time: l.time}
	l.checker.Before(&h, body)
	if err := l.tree.Apply(&h, body, &tree.Result{}); err != nil {
		l.Fatal(err)
	}
	l.checker.After()
}

func creation(path string, owner messages.Owner, creates int64) *messages.CreateTxn {
	return &messages.CreateTxn{Path: path, ACL: messages.WorldACL(messages.PermAll), Owner: owner, ParentCreates: creates}
}

// digest returns the tree's digest, after edit has changed the fields of the node at the given path.
func (l *leader) digest(path string, edit func(*messages.Stat, *messages.Owner)) (sum uint64) {
	for p, n := range l.tree.Walk {
		if !inDigest(p) {
			continue
		}
		st, owner := n.Stat(), n.Owner()
		if edit != nil && string(p) == path {
			edit(&st, &owner)
		}
		if encoded, ok := l.paths[string(p)]; ok {
			p = []byte(encoded)
		}
		sum += new(checksum).fields(crc32.Update(crc32.ChecksumIEEE(p), crc32.IEEETable, n.Data()), &st, n.Creates(), owner)
	}
	return sum
}

func (l *leader) exact() uint64 { return l.digest("", nil) }

func (l *leader) expect(digest uint64, accepted bool) {
	l.Helper()
	if l.checker.Accepts(digest) != accepted {
		l.Fatalf("transaction %v: accepted = %v", l.tree.LastZxid(), !accepted)
	}
}

// TestCharsetsChange switches the charset after each transaction. The bytes are those of Java's String.getBytes.
func TestCharsetsChange(t *testing.T) {
	l := newLeader(t)
	l.apply(creation("/包十", 0, 1))
	l.apply(creation("/é€", 0, 2))
	for name, bytes := range map[string][2]string{
		"UTF-8": {"包十", "é€"}, "US-ASCII": {"??", "??"}, "ISO-8859-1": {"??", "\xe9?"}, "windows-1252": {"??", "\xe9\x80"},
		"GBK": {"\xb0\xfc\xca\xae", "\xa8\xa6\xa2\xe3"}, "GB2312": {"\xb0\xfc\xca\xae", "\xa8\xa6?"}, "Big5": {"\xa5\x5d\xa4\x51", "??"},
		"Shift_JIS": {"\x95\xef\x8f\x5c", "??"}, "EUC-JP": {"\xca\xf1\xbd\xbd", "\x8f\xab\xb1?"}, "EUC-KR": {"\xf8\xd0\xe4\xa8", "?\xa2\xe6"},
	} {
		t.Log(name)
		l.paths = map[string]string{"/包十": "/" + bytes[0], "/é€": "/" + bytes[1]}
		for range 2 {
			l.apply(&messages.SetDataTxn{Path: "/包十", Data: []byte(name)})
			l.expect(l.exact(), true)
		}
		l.apply(&messages.SetDataTxn{Path: "/é€"})
		l.expect(l.exact()+1, false)
	}
}

func TestContainerFlagContradictsType(t *testing.T) {
	for _, c := range []struct{ actual, predicted messages.Owner }{
		{0, messages.ContainerOwner}, {messages.ContainerOwner, 0}, {messages.ContainerOwner, messages.SessionOwner(7)},
	} {
		l := newLeader(t)
		predict := func(_ *messages.Stat, o *messages.Owner) { *o = c.predicted }
		l.apply(creation("/a", c.actual, 1))
		l.expect(l.digest("/a", predict), true)
		l.time += 2 * maxPendingMs // a computed error does not expire
		l.apply(creation("/b", 0, 2))
		l.expect(l.digest("/a", predict), true)
		l.apply(&messages.SetDataTxn{Path: "/a"})
		l.expect(l.digest("/a", predict), true)
		l.apply(creation("/c", 0, 3))
		l.expect(l.exact(), true)
		l.apply(&messages.SetDataTxn{Path: "/a"})
		l.expect(l.digest("/a", predict), false)
	}
}

func TestContainersInMulti(t *testing.T) {
	for _, count := range []int32{2, maxSuspects + 1} {
		l, multi := newLeader(t), &messages.MultiTxn{}
		for i := range count {
			body := creation("/"+string('a'+i), messages.ContainerOwner, int64(i+1))
			multi.Ops = append(multi.Ops, messages.MultiOp{Op: messages.OpCreateContainer, Body: body})
		}
		l.apply(multi)
		l.expect(l.digest("/b", func(_ *messages.Stat, o *messages.Owner) { *o = 0 }), true)
		if guessed := count > maxSuspects; l.checker.guessed != guessed {
			t.Errorf("%d containers: guessed = %v", count, !guessed)
		}
	}
}

func TestRootUnderTwoNames(t *testing.T) {
	l := newLeader(t)
	l.apply(&messages.MultiTxn{Ops: []messages.MultiOp{
		{Op: messages.OpSetData, Body: &messages.SetDataTxn{Path: "/", Version: 1}}, {Op: messages.OpCreate, Body: creation("/a", 0, 1)},
	}})
	l.expect(l.exact()+5, true)
	l.apply(&messages.SetDataTxn{Path: "/a"})
	l.expect(l.exact()+5, true)
	l.time += maxPendingMs + 1 // an error that persists is a real difference
	l.apply(&messages.SetDataTxn{Path: "/a"})
	l.expect(l.exact()+5, false)
	l.apply(creation("/b", 0, 2))
	l.apply(&messages.SetDataTxn{Path: "/", Version: 2})
	l.expect(l.exact()+5, false)
}

func TestParentWithMaximumCount(t *testing.T) {
	l := newLeader(t)
	l.apply(creation("/q", 0, 1))
	l.apply(creation("/q/a", 0, math.MaxInt32))
	l.expect(l.exact(), true)
	l.apply(creation("/q/b", 0, math.MinInt32))
	l.expect(l.exact()+5, true)
	l.time += 2 * maxPendingMs
	l.apply(creation("/other", 0, 2))
	l.expect(l.digest("/q", func(st *messages.Stat, _ *messages.Owner) { st.Pzxid = 2 }), true)
	l.apply(&messages.DeleteTxn{Path: "/q/a"})
	l.apply(&messages.SetDataTxn{Path: "/other"})
	l.expect(l.exact(), true)
}

func TestAssumedDigestExpires(t *testing.T) {
	l := newLeader(t)
	l.checker.Assume(l.exact() + 5)
	l.apply(creation("/a", 0, 1))
	l.expect(l.exact()+5, true)
	l.time += maxPendingMs + 1
	l.apply(creation("/b", 0, 2))
	l.expect(l.exact()+5, false)
}

// TestLaterDigestDecides checks that an import survives a wrong digest if a later one matches, and otherwise names the first wrong one.
func TestLaterDigestDecides(t *testing.T) {
	m := steady(t, 3)
	m.snapshot()
	m.more(1)
	m.verifier.sum++
	m.more(2)
	m.rollLog()
	m.expect(ReadOptions{}, 0, "digest mismatch after transaction 0x5 ")
	m.verifier.sum--
	m.more(1)
	m.rollLog()
	m.expect(ReadOptions{}, 7, "")
}
