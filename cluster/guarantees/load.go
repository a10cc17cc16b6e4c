package guarantees

import (
	"fmt"
	"math/rand/v2"
	"path"
	"time"

	"github.com/troupekeeper/troupe/cluster/guarantees/internal/model"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// LoadOptions select the requests of a Load.
type LoadOptions struct {
	// Root is the parent of the nodes that the load uses: p0 to p2 with their descendants, and seq, which keeps growing. The load creates
	// Root, but not its parent. Loads with the same root compete for the nodes.
	Root string
	// Name is part of each value, and should be unique.
	Name string
	// TTL is the longest lifetime of TTL nodes. Zero omits them.
	TTL time.Duration
	// ReadOnly omits all writes that can succeed.
	ReadOnly bool
	// Quotas adds requests that set and remove a quota for p2.
	Quotas bool
	// Keeper adds ClickHouse Keeper's operations.
	Keeper bool
	// ZooKeeper omits the requests that ZooKeeper 3.8 handles differently from 3.9.
	ZooKeeper bool
}

// Request is a request without its header. An addAuth must be sent with the xid messages.XidAuth.
type Request struct {
	Op   messages.OpCode
	Body []byte
}

// Load generates random requests for one connection. They cover the whole API, concern few nodes, and often fail.
type Load struct {
	rand    *rand.Rand
	options LoadOptions
	started bool
	serial  int
	// persistent selects the only kind of watches that the connection sets on ZooKeeper 3.8, where one kind replaces the other.
	persistent bool
}

// NewLoad returns a generator for a new connection.
func NewLoad(r *rand.Rand, o LoadOptions) *Load {
	return &Load{rand: r, options: o, persistent: r.IntN(2) == 0}
}

// Next returns one or more requests, which the caller should send without waiting for replies.
func (l *Load) Next() []Request {
	if !l.started {
		l.started = true
		return l.start()
	}
	switch n := l.rand.IntN(100); {
	case n < 1 && !l.options.ZooKeeper: // its events have no zxid, so the model cannot tell whether one precedes the login
		return []Request{l.login()}
	case n < 30:
		return []Request{l.read()}
	case n < 42:
		return []Request{l.watchRequest()}
	case n < 48:
		return []Request{l.multiRead()}
	case n < 52 && l.options.Keeper:
		return []Request{single(l.listing())}
	case l.options.ReadOnly:
		return []Request{l.sync(), l.read()}
	case n < 58:
		return l.lookThenCreate()
	case n < 61 && l.options.Quotas:
		return l.quotaRequests()
	case n < 66 && !l.options.ZooKeeper: // it checks writes against the old ACL while other changes of the node are pending
		return []Request{l.setACL()}
	case n < 70:
		return l.replace()
	case n < 80:
		return []Request{l.multi()}
	}
	return []Request{single(l.write())}
}

// start authenticates most connections, and creates the parents. A Keeper operation comes first, because it changes the form of replies.
func (l *Load) start() (requests []Request) {
	if l.options.Keeper {
		requests = append(requests, single(l.listing()))
	}
	if !l.oneIn(4) {
		requests = append(requests, l.login())
	}
	if !l.options.ReadOnly {
		requests = append(requests, single(openNode(l.options.Root, nil)), single(openNode(l.join("seq"), nil)))
	}
	return requests
}

func (l *Load) oneIn(n int) bool { return l.rand.IntN(n) == 0 }

func choose[T any](l *Load, of ...T) T { return of[l.rand.IntN(len(of))] }

func (l *Load) join(name string) string { return path.Join(l.options.Root, name) }

// path returns one of a few paths, so that clients meet.
func (l *Load) path() string {
	p := l.join(choose(l, "p0", "p1", "p2"))
	if l.oneIn(2) {
		p += choose(l, "/c0", "/c1", "/c2", "/c0/d")
	}
	return p
}

// writePath is like path, but sometimes invalid.
func (l *Load) writePath() string {
	if l.oneIn(40) {
		return l.path() + choose(l, "/", "/.", "/\x01")
	}
	return l.path()
}

func (l *Load) version() int32 { return choose[int32](l, -1, -1, -1, -1, 0, 1, 2) }

func (l *Load) value() []byte {
	l.serial++
	unique := fmt.Appendf(nil, "%s.%0*d.", l.options.Name, choose(l, 1, 8), l.serial)
	return choose(l, nil, []byte{}, unique, unique)
}

func (l *Load) credentials() string { return choose(l, "alice:a", "bob:b") }

func (l *Load) login() Request {
	return Request{messages.OpAuth, (&jute.AuthPacket{Scheme: messages.SchemeDigest, Auth: []byte(l.credentials())}).Append(nil)}
}

// acl returns an ACL that is open, invalid, or grants all permissions to a user, so that no node is locked permanently.
func (l *Load) acl() []messages.ACL {
	acl := messages.WorldACL(messages.Perm(l.rand.Int32N(32)))
	user := model.Settings{}.Authenticate(messages.SchemeDigest, []byte(l.credentials()))[0]
	switch l.rand.IntN(16) {
	case 0:
		user.ID = "no hash"
		return choose(l, []messages.ACL{}, []messages.ACL{{Perms: messages.PermAll, ID: user}})
	case 1:
		return append(acl, messages.ACL{Perms: messages.PermAll, ID: messages.Identity{Scheme: messages.SchemeAuth}})
	case 2, 3, 4:
		return append(acl, messages.ACL{Perms: messages.PermAll, ID: user}, acl[0])
	}
	return messages.WorldACL(messages.PermAll)
}

// single returns an operation as a request of its own. Its record is the same inside and outside a multi.
func single(op jute.MultiOp) Request {
	const headerSize = 9
	body := jute.AppendMulti(nil, []jute.MultiOp{op})
	return Request{op.Op, body[headerSize : len(body)-headerSize]}
}

func (l *Load) sync() Request { return Request{messages.OpSync, jute.AppendString(nil, l.path())} }

func (l *Load) pathWatch(op messages.OpCode, path string) jute.MultiOp {
	watch := l.oneIn(2) && !(l.options.ZooKeeper && l.persistent)
	return jute.MultiOp{Op: op, Record: jute.PathWatch{Path: []byte(path), Watch: watch}}
}

func (l *Load) read() Request {
	switch op := choose(l, messages.OpGetData, messages.OpGetData, messages.OpExists, messages.OpExists, messages.OpGetChildren,
		messages.OpGetChildren2, messages.OpGetACL, messages.OpGetAllChildrenNumber, messages.OpGetEphemerals, messages.OpWhoAmI); op {
	case messages.OpWhoAmI:
		return Request{Op: op}
	case messages.OpGetEphemerals:
		return Request{op, jute.AppendString(nil, choose(l, "/", l.join("p"), l.path()))}
	case messages.OpGetACL, messages.OpGetAllChildrenNumber:
		return Request{op, jute.AppendString(nil, l.path())}
	case messages.OpExists:
		return single(l.pathWatch(op, choose(l, l.path(), l.path(), l.options.Root, l.join("seq"))))
	default:
		return single(l.pathWatch(op, l.path()))
	}
}

func (l *Load) multiRead() Request {
	var ops []jute.MultiOp
	for range l.rand.IntN(5) {
		switch {
		case l.options.Keeper && l.oneIn(3):
			ops = append(ops, l.listing())
		case l.options.Keeper && l.oneIn(2):
			ops = append(ops, l.pathWatch(choose(l, messages.OpExists, messages.OpGetChildren2), l.path()))
		default:
			ops = append(ops, l.pathWatch(choose(l, messages.OpGetData, messages.OpGetChildren), l.path()))
		}
	}
	return Request{messages.OpMultiRead, jute.AppendMulti(nil, ops)}
}

// watchRequest adds, checks or removes a watch.
func (l *Load) watchRequest() Request {
	r := jute.PathMode{Path: choose(l, l.path(), l.path(), l.path(), l.options.Root), Mode: l.rand.Int32N(2)}
	if l.oneIn(3) && (l.persistent || !l.options.ZooKeeper) {
		if l.options.ZooKeeper {
			r.Mode = int32(len(r.Path) % 2) // one mode for each path
		}
		return Request{messages.OpAddWatch, r.Append(nil)}
	}
	r.Mode = 1 + l.rand.Int32N(5)
	if l.options.ZooKeeper {
		r.Mode = int32(messages.WatcherAny)
		return Request{messages.OpRemoveWatches, r.Append(nil)} // its checkWatches also finds the watches of other connections
	}
	return Request{choose(l, messages.OpCheckWatches, messages.OpRemoveWatches, messages.OpRemoveWatches), r.Append(nil)}
}

// listing returns one of Keeper's listings.
func (l *Load) listing() jute.MultiOp {
	op := choose(l, messages.OpFilteredList, messages.OpFilteredListWithStats, messages.OpListRecursive, messages.OpListWithOptions)
	r := jute.ListRequest{
		Version: jute.ListUnordered, Path: []byte(l.path()), Watch: l.oneIn(3), Filter: jute.ListFilter(l.rand.IntN(3)), WithStat: l.oneIn(2),
		WithData: l.oneIn(2), Recursive: l.oneIn(3), Limit: choose[uint32](l, 0, 1, 2, 1000, 1000), Shuffle: l.oneIn(4),
	}
	if l.oneIn(3) {
		r.Version, r.StartAfter = jute.ListOrdered, choose(l, "", "c0", "c1")
	}
	if op == messages.OpListWithOptions && r.Limit > 0 {
		r.Watch = false // a limited listing may or may not reach an unreadable node, and sets the watch only if it does not
	}
	return jute.MultiOp{Op: op, Record: r}
}
