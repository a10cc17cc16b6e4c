package tree

import (
	"errors"
	"fmt"
	"math"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/msgpack"
)

// The kinds of records of a snapshot, in the order in which they come. The numbers are part of the format.
const (
	KindHeader  byte = 1
	KindACL     byte = 2
	KindSession byte = 3
	KindNode    byte = 4
	KindEnd     byte = 5
)

// ErrRecord is what the errors about a snapshot's records wrap.
var ErrRecord = errors.New("damaged snapshot record")

// recordVersion leads the header. A reader refuses versions that it doesn't know.
const recordVersion = 1

// recordVersion64 marks a snapshot with a count of creates above 2³¹-1, so that a release that cannot store the count refuses it.
const recordVersion64 = 64

// HeaderRecord comes first. The counts allow to make room at once; they are checked at the end.
type HeaderRecord struct {
	Zxid                  messages.Zxid
	Nodes, Sessions, ACLs uint64

	excessCreates bool // the snapshot needs recordVersion64
}

// ACLRecord is one list that nodes refer to by its id.
type ACLRecord struct {
	ID   uint32
	List []messages.ACL
}

// SessionRecord is one open session. Timeout is in milliseconds.
type SessionRecord struct {
	ID       messages.SessionID
	Timeout  int32
	Password []byte
}

// NodeRecord is one node. Slot names it within the snapshot, Parent is its parent's slot; the root is slot 0 and its
// own parent. Parents may come after their children. ACL is the id of an ACLRecord.
type NodeRecord struct {
	Slot, Parent        uint32
	Name, Data          []byte // Data nil is not the same as empty
	Czxid, Mzxid, Pzxid messages.Zxid
	Ctime, Mtime        int64
	Version             int32
	Creates             int64
	Owner               messages.Owner
	ACL                 uint32
	Aversion            int32
}

// EndRecord comes last.
type EndRecord struct {
	Nodes  uint64
	Digest uint64
}

// DecodeRecord turns a record into a *HeaderRecord, *ACLRecord, *SessionRecord, *NodeRecord or *EndRecord, for tools
// that print snapshots. What it returns may share the record's bytes. Errors wrap ErrRecord.
func DecodeRecord(kind byte, record []byte) (any, error) {
	switch kind {
	case KindHeader:
		r := &HeaderRecord{}
		return r, r.decode(record)
	case KindACL:
		r := &ACLRecord{}
		return r, r.decode(record)
	case KindSession:
		r := &SessionRecord{}
		return r, r.decode(record)
	case KindNode:
		r := &NodeRecord{}
		return r, r.decode(record)
	case KindEnd:
		r := &EndRecord{}
		return r, r.decode(record)
	}
	return nil, fmt.Errorf("%w: unknown record kind %d", ErrRecord, kind)
}

func recordError(what string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %s: %w", ErrRecord, what, err)
}

// headerRecord is how a header is written. Each version of it begins with its number.
type headerRecord struct {
	Version               uint64
	Zxid                  messages.Zxid
	Nodes, Sessions, ACLs uint32
}

func (r *HeaderRecord) encode(b []byte) []byte {
	version := uint64(recordVersion)
	if r.excessCreates {
		version = recordVersion64
	}
	return msgpack.Append(b, &headerRecord{version, r.Zxid, uint32(r.Nodes), uint32(r.Sessions), uint32(r.ACLs)})
}

func (r *HeaderRecord) decode(record []byte) error {
	d := msgpack.NewReader(record)
	d.List(1)
	if version := d.Uint(); version != recordVersion && version != recordVersion64 && d.Err() == nil {
		return recordError("header",
			fmt.Errorf("unsupported version %d (this release supports versions %d and %d)", version, recordVersion, recordVersion64))
	}
	var h headerRecord
	if err := msgpack.Decode(record, &h); err != nil {
		return recordError("header", err)
	}
	*r = HeaderRecord{Zxid: h.Zxid, Nodes: uint64(h.Nodes), Sessions: uint64(h.Sessions), ACLs: uint64(h.ACLs)}
	r.excessCreates = h.Version == recordVersion64
	return nil
}

// aclRecord is how an ACL is written: scheme and id stand beside the permissions.
type aclRecord struct {
	ID   uint32
	List []aclGrant
}

type aclGrant struct {
	Perms      messages.Perm
	Scheme, ID string
}

func (r *ACLRecord) encode(b []byte) []byte {
	out := aclRecord{ID: r.ID, List: make([]aclGrant, len(r.List))}
	for i, a := range r.List {
		out.List[i] = aclGrant{Perms: a.Perms, Scheme: a.ID.Scheme, ID: a.ID.ID}
	}
	return msgpack.Append(b, &out)
}

func (r *ACLRecord) decode(record []byte) error {
	var in aclRecord
	if err := msgpack.Decode(record, &in); err != nil {
		return recordError("ACL", err)
	}
	*r = ACLRecord{ID: in.ID, List: make([]messages.ACL, len(in.List))}
	for i, a := range in.List {
		r.List[i] = messages.ACL{Perms: a.Perms, ID: messages.Identity{Scheme: a.Scheme, ID: a.ID}}
	}
	return nil
}

func (r *SessionRecord) encode(b []byte) []byte { return msgpack.Append(b, r) }

func (r *SessionRecord) decode(record []byte) error {
	return recordError("session", msgpack.Decode(record, r))
}

// nodeFields is the length of a node's array. Nodes are appended and read by hand: there may be millions of them.
const nodeFields = 14

// encode writes nil for a mzxid or pzxid that equals the czxid, and for an mtime that equals the ctime: most nodes are
// never changed.
func (r *NodeRecord) encode(b []byte) []byte {
	out := msgpack.Buffer(b).Array(nodeFields).Uint(uint64(r.Slot)).Uint(uint64(r.Parent)).Str(asString(r.Name)).Bin(r.Data)
	out = out.Uint(uint64(r.Czxid))
	out = appendUnless(out, uint64(r.Mzxid), uint64(r.Czxid))
	out = appendUnless(out, uint64(r.Pzxid), uint64(r.Czxid)).Int(r.Ctime)
	if r.Mtime == r.Ctime {
		out = out.Nil()
	} else {
		out = out.Int(r.Mtime)
	}
	out = out.Int(int64(r.Version)).Int(r.Creates).Uint(uint64(r.Owner))
	return out.Uint(uint64(r.ACL)).Int(int64(r.Aversion))
}

func appendUnless(b msgpack.Buffer, v, usual uint64) msgpack.Buffer {
	if v == usual {
		return b.Nil()
	}
	return b.Uint(v)
}

func (r *NodeRecord) decode(record []byte) error {
	d := msgpack.NewReader(record)
	d.Array(nodeFields)
	r.Slot, r.Parent = uint32(d.UintUpTo(math.MaxUint32)), uint32(d.UintUpTo(math.MaxUint32))
	r.Name, r.Data = d.Str(), d.Bin()
	r.Czxid = messages.Zxid(d.Uint())
	r.Mzxid, r.Pzxid = readZxidOr(&d, r.Czxid), readZxidOr(&d, r.Czxid)
	r.Ctime = d.Int()
	r.Mtime = r.Ctime
	if !d.Nil() {
		r.Mtime = d.Int()
	}
	r.Version = d.Int32()
	r.Creates = d.IntFrom(math.MinInt32)
	r.Owner, r.ACL, r.Aversion = messages.Owner(d.Uint()), uint32(d.UintUpTo(math.MaxUint32)), d.Int32()
	return recordError("node", d.End())
}

func readZxidOr(d *msgpack.Reader, usual messages.Zxid) messages.Zxid {
	if d.Nil() {
		return usual
	}
	return messages.Zxid(d.Uint())
}

func (r *EndRecord) encode(b []byte) []byte { return msgpack.Append(b, r) }

func (r *EndRecord) decode(record []byte) error { return recordError("end", msgpack.Decode(record, r)) }
