package zookeeper

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// ZooKeeper's digest is the sum, modulo 2⁶⁴, of a checksum of each node's path, data and stat. The ACL is not included. Nodes below
// /zookeeper are excluded, because servers write there without transactions.

// Digest computes ZooKeeper's digest of a tree by visiting every node. Use a Verifier to maintain the digest incrementally.
func Digest(t *tree.Tree) uint64 {
	var sum uint64
	var c checksum
	t.Walk(func(path []byte, n tree.Node) bool {
		if inDigest(path) {
			sum += c.stat(crc32.Update(crc32.ChecksumIEEE(path), crc32.IEEETable, n.Data()), n)
		}
		return true
	})
	return sum
}

func inDigest[T []byte | string](path T) bool {
	const below = messages.SystemPath + "/"
	return len(path) < len(below) || string(path[:len(below)]) != below
}

// checksum holds the buffer that is used to compute node checksums.
type checksum struct{ buf []byte }

// data returns the checksum of a path and its data, which is the first part of a node's checksum. The root's path counts as empty.
func (c *checksum) data(path string, data []byte) uint32 {
	c.buf = append(c.buf[:0], strings.TrimSuffix(path, messages.RootPath)...)
	return crc32.Update(crc32.ChecksumIEEE(c.buf), crc32.IEEETable, data)
}

// stat extends the checksum of path and data with the node's stat.
func (c *checksum) stat(sum uint32, n tree.Node) uint64 {
	st := n.Stat()
	return c.fields(sum, &st, n.Creates(), n.Owner())
}

// fields extends the checksum of path and data with a stat in the form that ZooKeeper stores.
func (c *checksum) fields(sum uint32, st *messages.Stat, creates int64, owner messages.Owner) uint64 {
	b := c.buf[:0]
	b = binary.BigEndian.AppendUint64(b, uint64(st.Czxid))
	b = binary.BigEndian.AppendUint64(b, uint64(st.Mzxid))
	b = binary.BigEndian.AppendUint64(b, uint64(st.Pzxid))
	b = binary.BigEndian.AppendUint64(b, uint64(st.Ctime))
	b = binary.BigEndian.AppendUint64(b, uint64(st.Mtime))
	b = binary.BigEndian.AppendUint32(b, uint32(st.Version))
	b = binary.BigEndian.AppendUint32(b, uint32(storedCreates(creates)))
	b = binary.BigEndian.AppendUint32(b, uint32(st.Aversion))
	b = binary.BigEndian.AppendUint64(b, uint64(owner))
	c.buf = b
	return uint64(crc32.Update(sum, crc32.IEEETable, b))
}

// Verifier maintains ZooKeeper's digest of a tree incrementally. Call Before and After around each transaction that is applied to the
// tree.
type Verifier struct {
	t     *tree.Tree
	sum   uint64
	paths []string // the paths that the transaction may change
	check checksum
	// large caches the checksums of nodes with a lot of data, so that creating a child does not require reading all of its parent's data.
	large map[string]dataSum
}

// dataSum is the checksum of a node's path and data at a given mzxid and version.
type dataSum struct {
	mzxid   messages.Zxid
	version int32
	sum     uint32
}

const (
	largeData     = 16 << 10
	maxCachedSums = 1024
)

// NewVerifier returns a verifier that starts from the tree's current digest.
func NewVerifier(t *tree.Tree) *Verifier {
	return &Verifier{t: t, sum: Digest(t), large: map[string]dataSum{}}
}

// Sum returns the digest as of the last call to After.
func (v *Verifier) Sum() uint64 { return v.sum }

// Before records the nodes that the transaction will change.
func (v *Verifier) Before(h *messages.TxnHeader, body messages.TxnBody) {
	v.paths = v.paths[:0]
	v.touch(h, body)
	slices.Sort(v.paths)
	v.paths = slices.Compact(v.paths)
	v.sum -= v.total()
}

// After returns the digest after the transaction.
func (v *Verifier) After() uint64 {
	v.sum += v.total()
	return v.sum
}

func (v *Verifier) touch(h *messages.TxnHeader, body messages.TxnBody) {
	switch b := body.(type) {
	case *messages.CreateTxn:
		v.add(b.Path, messages.ParentPath(b.Path))
	case *messages.DeleteTxn:
		v.deleted(b.Path)
	case *messages.SetDataTxn:
		v.add(b.Path)
	case *messages.SetACLTxn:
		v.add(b.Path)
	case *messages.CloseSessionTxn:
		for _, p := range b.Paths {
			v.deleted(p)
		}
		v.t.EachEphemeral(h.Session, v.deleted)
	case *messages.MultiTxn:
		for i := range b.Ops {
			v.touch(h, b.Ops[i].Body)
		}
	}
}

// add marks paths as changed. The root is stored as "/".
func (v *Verifier) add(paths ...string) {
	for _, p := range paths {
		if p == "" {
			p = messages.RootPath
		}
		if inDigest(p) {
			v.paths = append(v.paths, p)
		}
	}
}

// deleted marks a deleted node, its parent and its descendants as changed. While a tree is still fuzzy, a deleted node may have
// descendants, which are removed with it.
func (v *Verifier) deleted(path string) {
	v.add(path, messages.ParentPath(path))
	v.descendants(path)
}

func (v *Verifier) descendants(path string) {
	if n, ok := v.t.LookupString(path); ok && n.NumChildren() > 0 {
		for _, name := range n.AppendChildren(nil) {
			child := messages.JoinPath(path, name)
			v.add(child)
			v.descendants(child)
		}
	}
}

// total returns the sum of the checksums of the recorded nodes that exist.
func (v *Verifier) total() uint64 {
	var sum uint64
	for _, p := range v.paths {
		if n, ok := v.t.LookupString(p); ok {
			sum += v.check.stat(v.dataSum(p, n), n)
		}
	}
	return sum
}

func (v *Verifier) dataSum(path string, n tree.Node) uint32 {
	data := n.Data()
	if len(data) < largeData {
		return v.check.data(path, data)
	}
	s, ok := v.large[path]
	if ok && s.mzxid == n.Mzxid() && s.version == n.Version() {
		return s.sum
	}
	if !ok && len(v.large) >= maxCachedSums {
		clear(v.large)
	}
	s = dataSum{mzxid: n.Mzxid(), version: n.Version(), sum: v.check.data(path, data)}
	v.large[strings.Clone(path)] = s
	return s.sum
}
