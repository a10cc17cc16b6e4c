package server_test

import (
	"fmt"
	"strconv"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// hotPath is a kind of operation. It has a row of budgets for each shape, on one server and on three.
type hotPath struct {
	name       string
	shapes     []loadShape
	operations int // how many are counted; hundreds at least, because the runtime allocates for its caches at random
	perRequest int // operations in one request; 0 means 1
	nodes      int // how many of the nodes of hotKey exist at the start
	prepare    func(*hotLoad)
	round      func(*hotLoad)
}

const (
	hotDirs    = 100
	smallTree  = 1000
	largeTree  = 200_000
	largeMulti = 5000
	// A count of writes spans several of the steps in which the log writes zeros ahead of its records.
	hotReads, hotWrites = 2048, 4096
)

func hotPaths() []hotPath {
	lone, waiting, pipelined := loadShape{1, 1}, loadShape{64, 1}, loadShape{8, 32}
	both, all := []loadShape{waiting, pipelined}, []loadShape{lone, waiting, pipelined}
	return []hotPath{
		{name: "ping", shapes: both, operations: hotReads, round: repeated(hotRequest{op: messages.OpPing})},
		{name: "get", shapes: all, operations: hotReads, nodes: 1, round: repeated(hotRead(messages.OpGetData, hotKey(0), false))},
		{name: "get-missing", shapes: both, operations: hotReads, round: repeated(hotMissing())},
		{name: "get-watch", shapes: both, operations: hotReads, nodes: 1, round: repeated(hotRead(messages.OpGetData, hotKey(0), true))},
		{
			name: "get-1MB", shapes: []loadShape{lone}, operations: 512, round: repeated(hotRead(messages.OpGetData, "/hot", false)),
			prepare: func(l *hotLoad) { l.call(hotSingle(hotSet("/hot", make([]byte, 1_000_000)))) },
		},
		{name: "exists", shapes: both, operations: hotReads, nodes: 1, round: repeated(hotRead(messages.OpExists, hotKey(0), false))},
		{name: "list-100", shapes: both, operations: hotReads, round: repeated(hotRead(messages.OpGetChildren2, "/hot", false))},
		{
			name: "list-5000", shapes: []loadShape{lone}, operations: 512, round: repeated(hotRead(messages.OpGetChildren2, hotDir(0), false)),
			prepare: func(l *hotLoad) {
				l.call(hotMulti(5000, func(i int) jute.MultiOp { return hotCreate(hotKey(i * hotDirs)) }))
			},
		},
		{name: "set", shapes: all, operations: hotWrites, nodes: smallTree, round: setRound(smallTree)},
		{name: "set-1MB", shapes: []loadShape{lone}, operations: 32, round: repeated(hotSingle(hotSet("/hot", make([]byte, 1_000_000))))},
		{name: "exists-watch+set+event", shapes: both, operations: hotWrites, nodes: smallTree, round: watchRound},
		{
			name: "set+persistent-event", shapes: both, operations: hotWrites, nodes: smallTree,
			prepare: func(l *hotLoad) {
				watch := jute.PathMode{Path: "/hot", Mode: int32(messages.WatchPersistentRecursive)}
				l.call(hotRequest{op: messages.OpAddWatch, body: watch.Append(nil)})
			},
			round: func(l *hotLoad) { setRound(smallTree)(l); l.wantEvents(l.requests()) },
		},
		{name: "set-long-acl", shapes: both, operations: hotWrites, round: repeated(hotLongACL())},
		{name: "create", shapes: all, operations: hotWrites, round: createRound},
		{name: "create-quota", shapes: both, operations: hotWrites, prepare: setHotQuota, round: createRound},
		{name: "delete", shapes: both, operations: hotWrites, round: deleteRound},
		{name: "multi-10", shapes: both, operations: 5 * hotWrites, perRequest: 10, round: multiRound(10)},
		{name: "multi-5000", shapes: []loadShape{lone}, operations: 4 * largeMulti, perRequest: largeMulti, round: multiRound(largeMulti)},
		{name: "session-open+close", shapes: []loadShape{lone, waiting}, operations: 1024, round: sessionRound},
		{name: "restore-watch", shapes: []loadShape{{8, 1}}, operations: 32_000, perRequest: smallTree, nodes: smallTree, round: restoreRound},
		{name: "large-tree-create", shapes: []loadShape{pipelined}, operations: largeTree * 3 / 2, round: createRound},
		{name: "large-tree-set", shapes: []loadShape{pipelined}, operations: 2 * largeTree, nodes: largeTree, round: setRound(largeTree)},
	}
}

// start returns warmed-up clients of new servers.
func (p hotPath) start(r *rig, shape loadShape) *hotLoad {
	l := &hotLoad{rig: r, loadShape: shape}
	r.uncounted(func() {
		l.connect()
		l.call(hotSingle(hotCreate("/hot")))
		l.call(hotMulti(hotDirs, func(i int) jute.MultiOp { return hotCreate(hotDir(i)) }))
		for n := 0; n < p.nodes; n += smallTree {
			l.call(hotMulti(min(p.nodes-n, smallTree), func(i int) jute.MultiOp { return hotCreate(hotKey(n + i)) }))
		}
		if p.prepare != nil {
			p.prepare(l)
		}
		for range 4 {
			l.round(p)
		}
	})
	return l
}

func setHotQuota(l *hotLoad) {
	const quota = messages.QuotaPath + "/hot"
	for _, path := range []string{quota, quota + "/" + messages.QuotaLimitNode, quota + "/" + messages.QuotaStatNode} {
		l.call(hotSingle(hotCreate(path)))
	}
	l.call(hotSingle(hotSet(quota+"/"+messages.QuotaLimitNode, []byte("count=-1,bytes=-1=;byteHardLimit=1000000000;countHardLimit=1000000"))))
}

func repeated(r hotRequest) func(*hotLoad) {
	return func(l *hotLoad) { l.exchange(func(int) hotRequest { return r }) }
}

func setRound(nodes int) func(*hotLoad) {
	return func(l *hotLoad) {
		l.exchange(func(n int) hotRequest { return hotSingle(hotSet(hotKey(n%nodes), hotValue)) })
	}
}

func createRound(l *hotLoad) {
	l.exchange(func(n int) hotRequest { return hotSingle(hotCreate(hotKey(n))) })
}

func deleteRound(l *hotLoad) {
	l.uncounted(func() { createRound(l) })
	l.exchange(func(n int) hotRequest { return hotSingle(hotDelete(hotKey(n))) })
}

func watchRound(l *hotLoad) {
	l.exchange(func(n int) hotRequest { return hotRead(messages.OpExists, hotKey(n%smallTree), true) })
	setRound(smallTree)(l)
	l.wantEvents(l.requests())
}

// multiRound sends multis that create nodes in their first half and delete them in the second.
func multiRound(size int) func(*hotLoad) {
	return repeated(hotMulti(size, func(i int) jute.MultiOp {
		if i < size/2 {
			return hotCreate(hotKey(i))
		}
		return hotDelete(hotKey(i - size/2))
	}))
}

func sessionRound(l *hotLoad) {
	repeated(hotRequest{op: messages.OpCloseSession})(l)
	l.connect()
}

func restoreRound(l *hotLoad) {
	l.uncounted(func() { sessionRound(l) })
	watches := jute.SetWatches{RelativeZxid: 1 << 62, Exist: []string{}, Child: []string{}}
	for n := range smallTree {
		watches.Data = append(watches.Data, hotKey(n))
	}
	repeated(hotRequest{op: messages.OpSetWatches, body: watches.Append(nil, messages.OpSetWatches)})(l)
	l.wantEvents(0)
}

var hotValue = make([]byte, 100)

// All paths of a level have the same length.
func hotDir(n int) string { return "/hot/" + strconv.Itoa(hotDirs+n%hotDirs) }
func hotKey(n int) string { return hotDir(n) + "/" + strconv.Itoa(10_000_000+n) }

func hotCreate(path string) jute.MultiOp {
	return jute.MultiOp{Op: messages.OpCreate, Record: jute.CreateRequest{Path: path, Data: hotValue, ACL: actortest.OpenACL()}}
}

func hotSet(path string, value []byte) jute.MultiOp {
	return jute.MultiOp{Op: messages.OpSetData, Record: jute.SetDataRequest{Path: path, Data: value, Version: -1}}
}

func hotDelete(path string) jute.MultiOp {
	return jute.MultiOp{Op: messages.OpDelete, Record: jute.PathVersion{Path: path, Version: -1}}
}

func hotSingle(op jute.MultiOp) hotRequest {
	return hotRequest{op: op.Op, body: actortest.RecordOf(op)}
}

func hotMulti(size int, op func(i int) jute.MultiOp) hotRequest {
	ops := make([]jute.MultiOp, size)
	for i := range ops {
		ops[i] = op(i)
	}
	return hotRequest{op: messages.OpMulti, body: jute.AppendMulti(nil, ops)}
}

func hotRead(op messages.OpCode, path string, watch bool) hotRequest {
	return hotSingle(jute.MultiOp{Op: op, Record: jute.PathWatch{Path: []byte(path), Watch: watch}})
}

func hotMissing() hotRequest {
	r := hotRead(messages.OpGetData, "/missing", false)
	r.code = messages.ErrNoNode
	return r
}

// hotLongACL returns a setACL request whose entries must not cost an allocation each.
func hotLongACL() hotRequest {
	r := jute.SetACLRequest{Path: "/hot", ACL: actortest.OpenACL(), Version: -1}
	for i := range 20 {
		r.ACL = append(r.ACL, messages.ACL{Perms: messages.PermRead, ID: messages.Identity{Scheme: "digest", ID: fmt.Sprint("user:", i)}})
	}
	return hotRequest{op: messages.OpSetACL, body: r.Append(nil)}
}
