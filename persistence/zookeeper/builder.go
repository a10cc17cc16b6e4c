package zookeeper

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"io"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
)

// Builder builds a tree from a streamed ZooKeeper snapshot and the transactions that ran during and after it. It must not be used after
// an error.
type Builder struct {
	loader *tree.FuzzyLoader
	acls   map[int64]uint32 // maps ACL keys in the snapshot to ids in the loader
	path   []byte
	record tree.NodeRecord
	nodes  int64
	// applied is true once a transaction has been applied.
	applied bool
	// newest is the latest transaction whose effects appear in the snapshot. The tree is incomplete until that transaction is applied.
	newest messages.Zxid
	// ended is the last transaction before the snapshot was completed. It is 0 for releases before 3.9.
	ended messages.Zxid
	// withoutACL lists the nodes whose ACL is not in the snapshot, because it was first used while the snapshot was written.
	withoutACL []nodeVersion
	// old353 makes the builder decode owners with the TTL encoding of ZooKeeper 3.5.3.
	old353 bool
	// incomparable is true if ZooKeeper's digests cannot match this tree, because TTLs were converted or transactions are missing.
	incomparable bool
	releaseHints releaseHints
	// progress is called periodically with the number of nodes read.
	progress func(nodes int64)
}

// nodeVersion is the path of a node and the version of its ACL.
type nodeVersion struct {
	path     string
	aversion int32
}

// progressNodes is the number of nodes between calls to Builder.progress.
const progressNodes = 16384

// NewBuilder returns an empty builder. Call ReadNodes first or, if there is no snapshot, start with Apply.
func NewBuilder() *Builder {
	return &Builder{loader: tree.NewFuzzyLoader(), acls: map[int64]uint32{}, progress: func(int64) {}}
}

// ReadNodes reads sessions, ACLs and nodes up to and including the terminating "/", and no further. It makes many small reads, so r
// should be buffered. Invalid input causes an error that wraps txn.ErrFormat or tree.ErrRecord.
func (b *Builder) ReadNodes(r io.Reader) error { return b.read(&source{r: r}) }

func (b *Builder) read(s *source) error {
	if err := b.sessions(s); err != nil {
		return fmt.Errorf("read the snapshot's sessions: %w", err)
	}
	if err := b.readACLs(s); err != nil {
		return fmt.Errorf("read the snapshot's ACLs: %w", err)
	}
	err := b.readNodes(s)
	if err == nil && b.nodes == 0 {
		err = s.invalid("the root node is missing")
	}
	if err != nil {
		return fmt.Errorf("read the snapshot's nodes: %w", err)
	}
	return nil
}

func (b *Builder) sessions(s *source) error {
	n, err := s.int32()
	if err != nil || n < 0 {
		return orInvalid(err, s, "invalid session count %d", n)
	}
	for range n {
		record, err := s.take(12)
		if err != nil {
			return err
		}
		id := messages.SessionID(binary.BigEndian.Uint64(record))
		timeout := int32(binary.BigEndian.Uint32(record[8:]))
		if err := b.loader.AddSession(tree.SessionRecord{ID: id, Timeout: timeout, Password: txn.Password(id)}); err != nil {
			return err
		}
	}
	return nil
}

// readACLs reads the ACL table. An ACL may be long and has no byte length, so it is read field by field.
func (b *Builder) readACLs(s *source) error {
	b.acls[openACL] = b.loader.AddACL(messages.WorldACL(messages.PermAll))
	n, err := s.int32()
	if err != nil || n < 0 {
		return orInvalid(err, s, "invalid ACL count %d", n)
	}
	for range n {
		head, err := s.take(12)
		if err != nil {
			return err
		}
		key, entries := int64(binary.BigEndian.Uint64(head)), int32(binary.BigEndian.Uint32(head[8:]))
		if _, ok := b.acls[key]; ok || entries < -1 {
			return s.invalid("the ACL with key %d is a duplicate or has an invalid entry count (%d)", key, entries)
		}
		var list []messages.ACL
		for range max(entries, 0) {
			perms, err := s.int32()
			if err != nil {
				return err
			}
			scheme, err := s.text()
			if err != nil {
				return err
			}
			id, err := s.text()
			if err != nil {
				return err
			}
			list = append(list, messages.ACL{Perms: messages.Perm(perms), ID: messages.Identity{Scheme: scheme, ID: id}})
		}
		b.acls[key] = b.loader.AddACL(list)
	}
	return nil
}

const (
	lengthSize = 4
	statSize   = 60
	// afterData is the size of the fields between a node's data and the next node's path: the ACL key, the stat and the length of that
	// path.
	afterData = 8 + statSize + lengthSize
)

func (b *Builder) readNodes(s *source) error {
	length, err := s.int32()
	if err != nil {
		return err
	}
	for {
		if length < 0 {
			return s.invalid("invalid path length %d", length)
		}
		if length == 1 { // the terminator; no node has a one-byte path, since the root's is empty
			end, err := s.take(1)
			if err != nil || end[0] != '/' {
				return orInvalid(err, s, "a one-byte path must be /")
			}
			return nil
		}
		if length, err = b.node(s, int(length)); err != nil {
			return err
		}
		if b.nodes++; b.nodes%progressNodes == 0 {
			b.progress(b.nodes)
		}
	}
}

// node reads a node and the length of the next node's path.
func (b *Builder) node(s *source, length int) (next int32, err error) {
	raw, err := s.take(length + lengthSize)
	if err != nil {
		return 0, err
	}
	b.path = append(b.path[:0], raw[:length]...)
	size := int32(binary.BigEndian.Uint32(raw[length:]))
	if size < -1 {
		return 0, s.invalid("invalid data length %d in %q", size, b.path)
	}
	if raw, err = s.take(int(max(size, 0)) + afterData); err != nil {
		return 0, err
	}
	r := &b.record
	if r.Data = nil; size >= 0 {
		r.Data, raw = raw[:size:size], raw[size:]
	}
	d := jute.NewDecoder(raw)
	key := d.Long()
	r.Czxid, r.Mzxid = messages.Zxid(d.Long()), messages.Zxid(d.Long())
	r.Ctime, r.Mtime = d.Long(), d.Long()
	r.Version = d.Int()
	r.Creates = int64(d.Int())
	r.Aversion = d.Int()
	r.Owner, r.Pzxid = b.owner(uint64(d.Long())), messages.Zxid(d.Long())
	next = d.Int()
	var ok bool
	if r.ACL, ok = b.acls[key]; !ok {
		r.ACL = b.loader.MissingACL()
		b.withoutACL = append(b.withoutACL, nodeVersion{cmp.Or(string(b.path), messages.RootPath), r.Aversion})
	}
	if string(b.path) == messages.ConfigPath { // a member rewrites it at startup, and it may reflect a reconfiguration that is not logged yet
		b.releaseHints.config = true
	} else {
		b.newest = max(b.newest, r.Czxid, r.Mzxid, r.Pzxid)
	}
	return next, b.loader.AddNode(b.path, r)
}

// Apply applies a transaction whose effects may already be partly or fully in the snapshot.
func (b *Builder) Apply(t *txn.Txn) error {
	b.addBuiltIn()
	b.releaseHints.txn(t)
	return b.loader.Apply(&t.Header, t.Body)
}

// addBuiltIn adds the built-in nodes that the snapshot lacks, before the first transaction.
func (b *Builder) addBuiltIn() {
	if !b.applied {
		b.loader.AddBuiltIn()
		b.applied = true
	}
}

// Finish returns the tree as of last. The applied transactions must include all that ran while the snapshot was written. As ZooKeeper
// does at startup, Finish deletes ephemeral nodes without a session and recomputes quota statistics.
func (b *Builder) Finish(last messages.Zxid) (*tree.Tree, error) {
	if b.newest > last {
		return nil, fmt.Errorf("%w: it contains effects of transaction %v, but the last available transaction is %v", errShort, b.newest, last)
	}
	return b.loader.Finish(last)
}
