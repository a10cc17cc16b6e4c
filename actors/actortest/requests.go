package actortest

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Requests generates a random mix of valid requests of every kind. Most are small and target the same few nodes, so that they conflict.
// Some reach the maximum request size.
type Requests struct {
	rand   *rand.Rand
	limit  int
	keeper bool
}

// NewRequests returns a generator of requests whose bodies have at most limit bytes. The same seed yields the same requests.
func NewRequests(seed uint64, limit int) *Requests {
	return &Requests{rand: rand.New(rand.NewPCG(seed, 3)), limit: limit}
}

// WithKeeper adds ClickHouse Keeper's operations to the mix and returns g.
func (g *Requests) WithKeeper() *Requests {
	g.keeper = true
	return g
}

var (
	keeperWrites = []messages.OpCode{
		messages.OpCheckNotExists, messages.OpCreateIfNotExists, messages.OpRemoveRecursive, messages.OpCheckStat, messages.OpTryRemove,
	}
	// keeperReads are the reads that only Keeper allows in a multiRead.
	keeperReads = []messages.OpCode{
		messages.OpExists, messages.OpGetChildren2,
		messages.OpFilteredList, messages.OpFilteredListWithStats, messages.OpListRecursive, messages.OpListWithOptions,
	}
)

// kind picks one of the operations. With Keeper's operations, it occasionally replaces a write or a read with one of those.
func (g *Requests) kind(kinds []messages.OpCode) messages.OpCode {
	op := kinds[g.rand.IntN(len(kinds))]
	switch {
	case !g.keeper || g.rand.IntN(4) > 0:
		return op
	case op.IsWrite():
		return keeperWrites[g.rand.IntN(len(keeperWrites))]
	}
	return keeperReads[g.rand.IntN(len(keeperReads))]
}

// listRequest builds the record of one of Keeper's listings. Some combinations of its options are invalid.
func (g *Requests) listRequest(size int) jute.ListRequest {
	flag := func() bool { return g.rand.IntN(3) == 0 }
	paths := []string{g.path(size), g.path(30), messages.RootPath, messages.KeeperPath}
	return jute.ListRequest{
		Version: 1 + g.rand.Int32N(2), Path: []byte(paths[g.rand.IntN(len(paths))]), Watch: flag(), Filter: jute.ListFilter(g.rand.IntN(3)),
		WithStat: flag(), WithData: flag(), Recursive: flag(), Limit: g.rand.Uint32N(10), Shuffle: flag(), StartAfter: g.text(g.rand.IntN(2)),
	}
}

// requestKinds lists the client operations to generate. Repeating an entry makes it more frequent.
var requestKinds = []messages.OpCode{
	messages.OpCreate, messages.OpCreate, messages.OpCreate, messages.OpCreate2, messages.OpCreateContainer, messages.OpCreateTTL,
	messages.OpDelete, messages.OpSetData, messages.OpSetData, messages.OpSetACL, messages.OpMulti, messages.OpMulti, messages.OpReconfig,
	messages.OpExists, messages.OpGetData, messages.OpGetData, messages.OpGetACL, messages.OpGetChildren, messages.OpGetChildren2,
	messages.OpSync, messages.OpPing, messages.OpMultiRead, messages.OpGetEphemerals, messages.OpGetAllChildrenNumber, messages.OpWhoAmI,
	messages.OpCheckWatches, messages.OpRemoveWatches, messages.OpSetWatches, messages.OpSetWatches2, messages.OpAddWatch, messages.OpAuth,
}

// Next returns the operation and the body of the next request.
func (g *Requests) Next() (messages.OpCode, []byte) {
	for {
		op := g.kind(requestKinds)
		size := g.rand.IntN(100)
		if g.rand.IntN(25) == 0 {
			size = g.rand.IntN(g.limit)
		}
		if body := g.body(op, size); len(body) <= g.limit {
			return op, body
		}
	}
}

// body encodes a request of about size bytes, if the operation allows that size.
func (g *Requests) body(op messages.OpCode, size int) []byte {
	switch op {
	case messages.OpMulti, messages.OpMultiRead:
		return jute.AppendMulti(nil, g.operations(op, size))
	case messages.OpSetWatches, messages.OpSetWatches2:
		r := jute.SetWatches{
			RelativeZxid: messages.Zxid(g.rand.IntN(100)), Data: g.paths(size / 3), Exist: g.paths(size / 3), Child: g.paths(size / 3),
			Persistent: g.paths(10), PersistentRecursive: g.paths(10),
		}
		return r.Append(nil, op)
	case messages.OpAddWatch, messages.OpCheckWatches, messages.OpRemoveWatches:
		r := jute.PathMode{Path: g.path(size), Mode: int32(g.rand.IntN(6))}
		return r.Append(nil)
	case messages.OpAuth:
		r := jute.AuthPacket{Scheme: messages.SchemeDigest, Auth: []byte(g.text(size) + ":p")}
		return r.Append(nil)
	case messages.OpReconfig:
		r := jute.ReconfigRequest{Joining: "server.9=" + g.text(size), ConfigID: -1}
		return r.Append(nil)
	case messages.OpPing, messages.OpWhoAmI:
		return nil
	case messages.OpSync, messages.OpGetEphemerals, messages.OpGetAllChildrenNumber, messages.OpGetACL:
		return jute.AppendString(nil, g.path(size))
	}
	return RecordOf(jute.MultiOp{Op: op, Record: g.record(op, size)})
}

// RecordOf encodes an operation as the body of a request of its own.
func RecordOf(op jute.MultiOp) []byte {
	switch r := op.Record.(type) {
	case jute.CreateRequest:
		return r.Append(nil, op.Op)
	case jute.RemoveRecursiveRequest:
		return r.Append(nil)
	case jute.CheckStatRequest:
		return r.Append(nil)
	case jute.SetDataRequest:
		return r.Append(nil)
	case jute.PathVersion:
		return r.Append(nil)
	case jute.SetACLRequest:
		return r.Append(nil)
	case jute.PathWatch:
		return r.Append(nil)
	case jute.ListRequest:
		return r.Append(nil, op.Op)
	}
	panic("cannot generate a request for " + op.Op.String())
}

// record builds the request record for setACL, for a read of a path, or for any operation that can be part of a multi or multiRead.
func (g *Requests) record(op messages.OpCode, size int) any {
	switch op.Base() {
	case messages.OpCreate, messages.OpCreateIfNotExists:
		path, data := g.path(30), g.text(size)
		if g.rand.IntN(2) == 0 {
			path, data = g.path(size), ""
		}
		r := jute.CreateRequest{Path: path, Data: []byte(data), ACL: g.acl(size / 4), Flags: int32(g.rand.IntN(4)), TTL: 1000}
		switch op {
		case messages.OpCreateContainer:
			r.Flags = 4
		case messages.OpCreateTTL:
			r.Flags = 5 + r.Flags&1
		}
		return r
	case messages.OpSetData:
		return jute.SetDataRequest{Path: g.path(30), Data: []byte(g.text(size)), Version: -1}
	case messages.OpFilteredList, messages.OpFilteredListWithStats, messages.OpListRecursive, messages.OpListWithOptions:
		return g.listRequest(size)
	case messages.OpRemoveRecursive:
		return jute.RemoveRecursiveRequest{Path: g.path(30), Limit: uint32(g.rand.IntN(10) - 1)}
	case messages.OpCheckStat:
		return jute.CheckStatRequest{Path: g.path(30), Version: -1}
	case messages.OpDelete, messages.OpCheck, messages.OpCheckNotExists, messages.OpTryRemove:
		return jute.PathVersion{Path: g.path(30), Version: int32(g.rand.IntN(3)) - 1}
	case messages.OpSetACL:
		return jute.SetACLRequest{Path: g.path(30), ACL: g.acl(size), Version: -1}
	}
	return jute.PathWatch{Path: []byte(g.path(size)), Watch: g.rand.IntN(2) == 0}
}

func (g *Requests) operations(op messages.OpCode, size int) []jute.MultiOp {
	kinds := []messages.OpCode{messages.OpCreate, messages.OpCreate2, messages.OpSetData, messages.OpDelete, messages.OpCheck}
	if op == messages.OpMultiRead {
		kinds = []messages.OpCode{messages.OpGetData, messages.OpGetChildren}
	}
	var ops []jute.MultiOp
	for left := size; left >= 0; left -= 100 {
		kind := g.kind(kinds)
		ops = append(ops, jute.MultiOp{Op: kind, Record: g.record(kind, 30)})
	}
	return ops
}

// path returns either one of a few nested paths or a new path of about size bytes.
func (g *Requests) path(size int) string {
	if size > 100 && g.rand.IntN(2) == 0 {
		return "/" + g.text(size)
	}
	names := []string{"", "/a", "/b", "/a/c", "/a/c/d", "/b/e"}
	if path := names[g.rand.IntN(len(names))]; path != "" {
		return path
	}
	return fmt.Sprintf("/n%d", g.rand.IntN(50))
}

func (g *Requests) paths(size int) (list []string) {
	for left := size; left > 0; left -= 20 {
		list = append(list, g.path(20))
	}
	return list
}

func (g *Requests) text(size int) string {
	return strings.Repeat(string(rune('a'+g.rand.IntN(26))), size)
}

// acl returns an ACL that usually includes world:anyone, and occasionally admits only a specific identity.
func (g *Requests) acl(size int) []messages.ACL {
	list := messages.WorldACL(messages.PermAll)
	for left := size; left > 0; left -= 30 {
		id := messages.Identity{Scheme: "auth"}
		if g.rand.IntN(2) == 0 {
			id = messages.Identity{Scheme: messages.SchemeDigest, ID: g.text(3) + ":x"}
		}
		list = append(list, messages.ACL{Perms: messages.PermAll, ID: id})
	}
	return list[g.rand.IntN(20)/19*(len(list)-1):]
}
