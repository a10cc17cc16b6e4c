package tree

import (
	"math"
	"math/bits"

	"github.com/cespare/xxhash/v2"

	"github.com/troupekeeper/troupe/messages"
)

// The digest is a sum, modulo 2⁶⁴, of terms that are as good as random: two for each node and one for each session. So
// the order of things has no say, and a change costs one subtraction and one addition. A node's first term covers its
// path and data, the second its path, stat, owner and ACL; a create below a node with a megabyte of data needn't
// read that megabyte. What is derived from other nodes (the number of children) is left out.

const (
	digestData    = 0x2545f4914f6cdd1d
	digestStat    = 0x9fb21c651e98df25
	digestSession = 0xc2b2ae3d27d4eb4f
)

func hashPath(path string) uint64 { return xxhash.Sum64String(path) }

func mix(h, v uint64) uint64 {
	hi, lo := bits.Mul64(h^v^0x9e3779b97f4a7c15, 0xd6e8feb86659fd93)
	return hi ^ lo ^ bits.RotateLeft64(h, 23)
}

func dataDigest(path uint64, data []byte) uint64 {
	return mix(mix(path^digestData, dataCode(data)), xxhash.Sum64(data))
}

func (t *Tree) statDigest(path uint64, nd *node) uint64 {
	pzxid, creates, m := nd.czxid, int64(0), nd.meta
	if m&hasDir != 0 {
		d := t.dirs.at(nd.dir())
		pzxid, creates, m = d.pzxid, t.createsOf(nd, d), d.meta
	}
	x := &extra{acl: uint32(m)}
	if m&hasExtra != 0 {
		x = t.extras.at(uint32(m &^ hasExtra))
	}
	h := mix(path^digestStat, uint64(nd.czxid))
	h = mix(h, uint64(nd.mzxid))
	h = mix(h, uint64(pzxid))
	h = mix(h, uint64(t.ctime(nd)))
	h = mix(h, uint64(t.mtime(nd)))
	h = mix(h, uint64(uint32(nd.version))<<32|uint64(uint32(creates)))
	if creates > math.MaxInt32 { // the digest of other nodes must not change, because members compare it
		h = mix(h, uint64(creates))
	}
	h = mix(h, uint64(uint32(x.aversion)))
	h = mix(h, uint64(x.owner))
	return mix(h, t.acls.entries[x.acl].hash)
}

func (t *Tree) nodeDigest(path uint64, slot uint32) uint64 {
	nd := t.nodes.at(slot)
	return dataDigest(path, t.arena.data(nd.ref)) + t.statDigest(path, nd)
}

func sessionDigest(id messages.SessionID, timeout int32, password []byte) uint64 {
	return mix(mix(mix(digestSession, uint64(id)), uint64(uint32(timeout))), xxhash.Sum64(password))
}

// ReplicatedDigest returns the digest without /zookeeper/config. Members of one ensemble must have the same one at the same zxid. That
// node may differ between them after an import, because each ZooKeeper server writes it from its own configuration.
func (t *Tree) ReplicatedDigest() uint64 {
	return t.digest - t.nodeDigest(hashPath(messages.ConfigPath), t.find(messages.ConfigPath))
}

// As in ZooKeeper the digest of each 128th transaction is kept, so that servers which stand at different ones can be compared.
const (
	digestInterval = 128
	digestsKept    = 1024
)

// ZxidDigest is the digest of the tree as it was at a transaction.
type ZxidDigest struct {
	Zxid   messages.Zxid
	Digest uint64
}

// digestLog is a ring of the last digests.
type digestLog struct {
	ring []ZxidDigest
	next int // where the next one goes when the ring is full
}

func (l *digestLog) add(d ZxidDigest) {
	if len(l.ring) < digestsKept {
		l.ring = append(l.ring, d)
		return
	}
	l.ring[l.next] = d
	l.next = (l.next + 1) % digestsKept
}

// Digests are those of the tree now and at earlier transactions that this process has applied, the newest first.
func (t *Tree) Digests() []ZxidDigest {
	list := []ZxidDigest{{t.zxid, t.digest}}
	ring, next := t.digests.ring, t.digests.next
	for i := range ring {
		if d := ring[(next+len(ring)-1-i)%len(ring)]; d.Zxid != t.zxid {
			list = append(list, d)
		}
	}
	return list
}
