package zookeeper

import (
	"encoding/binary"
	"fmt"
	"hash/adler32"
	"math/rand/v2"
	"path"
	"slices"
	"testing"

	"github.com/klauspost/compress/gzip"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/zookeeper/fixturetest"
	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
)

// model simulates a ZooKeeper server from a seed. It applies random transactions to a tree and logs them, and writes fuzzy snapshots in
// between.
type model struct {
	testing.TB
	rng      *rand.Rand
	fs       disk.FS
	tree     *tree.Tree
	others   []*tree.Tree // trees that receive the same transactions
	verifier *Verifier
	time     int64
	digests  bool            // transactions have digests and list the nodes of a closed session, as in 3.6 and later
	ended    bool            // snapshots end with their last zxid, as in 3.9
	states   map[uint64]bool // the digest of every state that the tree has had
	log      []byte
	first    messages.Zxid // first zxid in the log
	acls     [][]messages.ACL
	// writing is true during a snapshot. Releases that do not list a closed session's nodes cannot replay how deleting those nodes affects
	// their parents, so for those releases the model closes no session during a snapshot.
	writing  bool
	still    bool // no transactions run during a snapshot
	compress bool // some snapshots are compressed
}

const modelDir = "/data"

func newModel(t testing.TB, seed uint64) *model {
	m := &model{TB: t, rng: rand.New(rand.NewPCG(seed, 7)), fs: disk.NewMemFS(), tree: tree.New(), time: 1_700_000_000_000,
		states: map[uint64]bool{}}
	m.digests = m.rng.IntN(3) > 0
	m.ended = m.digests && m.rng.IntN(2) == 0
	m.verifier = NewVerifier(m.tree)
	for _, p := range []messages.Perm{messages.PermAll, messages.PermRead, messages.PermWrite, messages.PermCreate} {
		m.acls = append(m.acls, messages.WorldACL(p))
	}
	if err := m.fs.MkdirAll(path.Join(modelDir, versionDir)); err != nil {
		t.Fatal(err)
	}
	return m
}

// do applies and logs a transaction.
func (m *model) do(op messages.OpCode, id messages.SessionID, body messages.TxnBody) {
	m.Helper()
	m.time += int64(m.rng.IntN(3))
	x := txn.Txn{Body: body, Header: messages.TxnHeader{Session: id, Xid: 1, Zxid: m.tree.LastZxid() + 1, Time: m.time, Op: op}}
	if op == messages.OpError {
		x.Err = messages.ErrNoNode
	}
	applied := body
	if end, ok := body.(*messages.CloseSessionTxn); ok {
		if end.Paths = m.tree.Ephemerals(id); !m.digests {
			applied, x.Body = &messages.CloseSessionTxn{Paths: end.Paths}, &messages.CloseSessionTxn{}
		}
	}
	m.verifier.Before(&x.Header, applied)
	for _, t := range append([]*tree.Tree{m.tree}, m.others...) {
		if err := t.Apply(&x.Header, applied, &tree.Result{}); err != nil {
			m.Fatal(err)
		}
	}
	if sum := m.verifier.After(); m.digests && op != messages.OpError {
		x.Digest, x.Checked = sum, true
	}
	m.states[m.tree.Digest()] = true
	if m.log == nil {
		m.first = x.Header.Zxid
	}
	b := fixturetest.Encode(&x)
	m.log = binary.BigEndian.AppendUint64(m.log, uint64(adler32.Checksum(b)))
	m.log = append(append(jute.AppendInt(m.log, int32(len(b))), b...), recordEnd)
}

// rollLog starts a new log. The old log ends with preallocated zeros.
func (m *model) rollLog() {
	if m.log != nil {
		b := jute.AppendLong(jute.AppendInt(jute.AppendInt(nil, logMagic), formatVersion), 0)
		m.write(fmt.Sprintf("log.%x", uint64(m.first)), append(append(b, m.log...), make([]byte, m.rng.IntN(100))...))
		m.log = nil
	}
}

func (m *model) write(name string, b []byte) {
	m.Helper()
	f, err := disk.CreateFresh(m.fs, path.Join(modelDir, versionDir, name))
	if err == nil {
		_, err = f.Write(b)
	}
	if err != nil || f.Close() != nil {
		m.Fatal(err)
	}
}

// path picks a random path from a small set, so that nodes are repeatedly created and deleted under the same names.
func (m *model) path() string {
	p := ""
	for range 1 + m.rng.IntN(3) {
		p += "/" + string(rune('a'+m.rng.IntN(3)))
	}
	return p
}

// step performs a random valid transaction.
func (m *model) step() {
	p := m.path()
	n, exists := m.tree.LookupString(p)
	parent, ok := m.tree.LookupString(messages.ParentPath(p))
	sessions := m.tree.Sessions()
	acl := m.acls[m.rng.IntN(len(m.acls))]
	data := []byte(p)[:m.rng.IntN(len(p)+1)]
	switch op := m.rng.IntN(20); {
	case op == 0:
		m.do(messages.OpCreateSession, messages.SessionID(m.tree.LastZxid()+1), &messages.CreateSessionTxn{Timeout: 9,
			Password: txn.Password(messages.SessionID(m.tree.LastZxid() + 1))})
	case op == 1 && len(sessions) > 0 && (m.digests || !m.writing):
		m.do(messages.OpCloseSession, sessions[m.rng.IntN(len(sessions))].Session, &messages.CloseSessionTxn{})
	case op == 2:
		m.do(messages.OpError, 1, &messages.MultiTxn{})
	case op == 3 && exists && !n.Owner().IsEphemeral():
		m.multi(p, n.Creates(), acl)
	case op < 12 && !exists && ok && !parent.Owner().IsEphemeral():
		m.create(p, data, acl, parent.Creates()+1, sessions)
	case op < 12 && exists && n.NumChildren() == 0:
		m.do(messages.OpDelete, 1, &messages.DeleteTxn{Path: p})
	case op < 14 && exists:
		m.acls = append(m.acls, []messages.ACL{{Perms: messages.PermRead, ID: messages.Identity{Scheme: "ip", ID: fmt.Sprint(len(m.acls))}}})
		m.do(messages.OpSetACL, 1, &messages.SetACLTxn{Path: p, ACL: m.acls[len(m.acls)-1], Version: n.Aversion() + 1})
	case exists:
		m.do(messages.OpSetData, 1, &messages.SetDataTxn{Path: p, Data: data, Version: n.Version() + 1})
	}
}

func (m *model) create(p string, data []byte, acl []messages.ACL, creates int64, sessions []messages.SessionInfo) {
	c := &messages.CreateTxn{Path: p, Data: data, ACL: acl, ParentCreates: creates}
	op, id := messages.OpCreate, messages.SessionID(1)
	switch kind := m.rng.IntN(8); {
	case kind == 0:
		op, c.Owner = messages.OpCreateContainer, messages.ContainerOwner
	case kind == 1:
		op, c.Owner = messages.OpCreateTTL, messages.TTLOwner(60_000)
	case kind < 5 && len(sessions) > 0:
		id = sessions[m.rng.IntN(len(sessions))].Session
		c.Owner = messages.SessionOwner(id)
	}
	m.do(op, id, c)
}

// multi creates two children of a node and deletes one of them again.
func (m *model) multi(p string, creates int64, acl []messages.ACL) {
	child := func(name string, creates int64) messages.MultiOp {
		return messages.MultiOp{Op: messages.OpCreate, Body: &messages.CreateTxn{Path: p + name, ACL: acl, ParentCreates: creates}}
	}
	x, y := fmt.Sprintf("/x%d", creates), fmt.Sprintf("/y%d", creates)
	m.do(messages.OpMulti, 1, &messages.MultiTxn{Ops: []messages.MultiOp{
		child(x, creates+1), child(y, creates+2), {Op: messages.OpCheck}, {Op: messages.OpDelete, Body: &messages.DeleteTxn{Path: p + x}},
	}})
}

// snapshot writes a snapshot as ZooKeeper does: node by node, listing each node's children while transactions continue.
func (m *model) snapshot() {
	from := m.tree.LastZxid()
	m.rollLog()
	w := &snapshotBytes{}
	s := newSealedWriter(w)
	s.int(snapshotMagic)
	s.int(formatVersion)
	s.long(-1)
	sessions := m.tree.Sessions()
	s.int(int32(len(sessions)))
	for _, x := range sessions {
		s.long(int64(x.Session))
		s.int(x.Timeout)
	}
	s.int(int32(len(m.acls) - 1)) // the first one is the open ACL, which is not stored
	for key, list := range m.acls[1:] {
		s.long(int64(key) + 1)
		s.acl(list)
	}
	m.writing = true
	m.serialize(s, "")
	m.writing = false
	s.string("/")
	s.seal()
	if m.digests {
		s.long(int64(m.tree.LastZxid()))
		s.int(2)
		s.long(int64(m.verifier.Sum()))
		s.seal()
	}
	if m.ended {
		s.long(int64(m.tree.LastZxid()))
		s.seal()
	}
	if err := s.flush(); err != nil {
		m.Fatal(err)
	}
	b, suffix := m.pack(w.b)
	m.write(fmt.Sprintf("snapshot.%x%s", uint64(from), suffix), b)
}

func (m *model) pack(plain []byte) (packed []byte, suffix string) {
	kind := 0
	if m.compress {
		kind = m.rng.IntN(3)
	}
	switch kind {
	case 0:
		return plain, ""
	case 1:
		return snappyStream(plain, 100), snappySuffix
	}
	w := &snapshotBytes{}
	z := gzip.NewWriter(w)
	if _, err := z.Write(plain); err != nil || z.Close() != nil {
		m.Fatal(err)
	}
	return w.b, gzipSuffix
}

type snapshotBytes struct{ b []byte }

func (w *snapshotBytes) Write(b []byte) (int, error) {
	w.b = append(w.b, b...)
	return len(b), nil
}

func (m *model) serialize(s *sealedWriter, p string) {
	n, ok := m.tree.LookupString(p)
	if !ok {
		return // deleted since its parent was written
	}
	r := recordOf(n)
	r.acl = int64(slices.IndexFunc(m.acls, func(list []messages.ACL) bool { return slices.Equal(list, n.ACL()) }))
	if r.acl == 0 {
		r.acl = openACL
	}
	s.node([]byte(p), &r)
	children := n.AppendChildren(nil)
	for i := m.rng.IntN(4); i > 0 && !m.still; i-- {
		m.step()
	}
	for _, name := range children {
		m.serialize(s, p+"/"+name)
	}
}

func (m *model) read() (*State, error) {
	return Read(m.fs, ReadOptions{DataDir: modelDir})
}
