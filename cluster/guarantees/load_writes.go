package guarantees

import (
	"fmt"
	"strings"

	"github.com/troupekeeper/troupe/cluster/guarantees/internal/model"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func openNode(path string, data []byte) jute.MultiOp {
	return jute.MultiOp{Op: messages.OpCreate, Record: jute.CreateRequest{Path: path, Data: data, ACL: messages.WorldACL(messages.PermAll)}}
}

func deletion(path string, version int32) jute.MultiOp {
	return jute.MultiOp{Op: messages.OpDelete, Record: jute.PathVersion{Path: path, Version: version}}
}

// write returns a write that is valid both alone and in a multi.
func (l *Load) write() jute.MultiOp {
	switch n := l.rand.IntN(12); {
	case n < 3 && l.options.Keeper:
		return l.keeperWrite()
	case n < 6:
		return l.create(l.writePath())
	case n < 9:
		return deletion(l.writePath(), l.version())
	}
	return jute.MultiOp{Op: messages.OpSetData, Record: jute.SetDataRequest{Path: l.writePath(), Data: l.value(), Version: l.version()}}
}

// create returns a create of any kind. Sequential nodes get a parent of their own, where they do not prevent deletes.
func (l *Load) create(path string) jute.MultiOp {
	op, r := choose(l, messages.OpCreate, messages.OpCreate2), jute.CreateRequest{Path: path, Data: l.value(), ACL: l.acl()}
	switch n := l.rand.IntN(16); {
	case n < 2:
		r.Flags = model.Ephemeral
	case n < 3:
		r.Path, r.Flags = l.join("seq")+choose(l, "/", "/s-"), choose(l, model.Sequential, model.EphemeralSequential)
	case n < 7:
		op, r.Flags = messages.OpCreateContainer, model.Container
	case n < 11 && l.options.TTL > 0:
		op, r.Flags, r.TTL = messages.OpCreateTTL, model.WithTTL, l.rand.Int64N(l.options.TTL.Milliseconds()+1)
		if l.oneIn(8) {
			r.Path, r.Flags = l.join("seq/t-"), model.SequentialWithTTL
		}
	}
	return jute.MultiOp{Op: op, Record: r}
}

func (l *Load) keeperWrite() jute.MultiOp {
	op := choose(l, messages.OpCreateIfNotExists, messages.OpCreateIfNotExists, messages.OpRemoveRecursive, messages.OpTryRemove,
		messages.OpCheckNotExists, messages.OpCheckStat)
	switch path := l.writePath(); op {
	case messages.OpCreateIfNotExists:
		flags := choose(l, model.Persistent, model.Persistent, model.Persistent, model.Ephemeral, model.Container, model.Sequential)
		return jute.MultiOp{Op: op, Record: jute.CreateRequest{Path: path, Data: l.value(), ACL: l.acl(), Flags: flags}}
	case messages.OpRemoveRecursive:
		return jute.MultiOp{Op: op, Record: jute.RemoveRecursiveRequest{Path: path, Limit: choose[uint32](l, 1, 3, 1000)}}
	case messages.OpCheckStat:
		return jute.MultiOp{Op: op, Record: jute.CheckStatRequest{Path: path, Version: l.version(), Stat: messages.Stat{
			Czxid: noZxid, Mzxid: noZxid, Pzxid: noZxid, Ctime: -1, Mtime: -1, Version: -1, Cversion: l.version(), Aversion: l.version(),
			EphemeralOwner: choose[int64](l, -1, 0), DataLength: -1, NumChildren: l.version(),
		}}}
	default:
		return jute.MultiOp{Op: op, Record: jute.PathVersion{Path: path, Version: l.version()}}
	}
}

func (l *Load) multi() Request {
	var ops []jute.MultiOp
	for range choose(l, 0, 1, 2, 2, 2, 3) {
		if l.oneIn(5) {
			ops = append(ops, jute.MultiOp{Op: messages.OpCheck, Record: jute.PathVersion{Path: l.writePath(), Version: l.version()}})
		} else {
			ops = append(ops, l.write())
		}
	}
	if l.oneIn(3) { // random operations rarely succeed together
		path := l.join(choose(l, "p0", "p1", "p2")) + "/temporary"
		set := jute.MultiOp{Op: messages.OpSetData, Record: jute.SetDataRequest{Path: path, Data: l.value()}}
		ops = append(ops[:len(ops)/2], l.create(path), set, deletion(path, 1))
	}
	for i := range ops {
		if l.options.ZooKeeper && ops[i].Op == messages.OpCreate2 { // in a multi, it returns no Stat
			ops[i].Op = messages.OpCreate
		}
	}
	return Request{messages.OpMulti, jute.AppendMulti(nil, ops)}
}

func (l *Load) setACL() Request {
	return Request{messages.OpSetACL, (&jute.SetACLRequest{Path: l.writePath(), ACL: l.acl(), Version: l.version()}).Append(nil)}
}

// lookThenCreate reads a node and tries to create it, as a lock recipe does. Both replies must fit one order.
func (l *Load) lookThenCreate() []Request {
	path := l.path()
	return []Request{l.sync(), single(l.pathWatch(messages.OpExists, path)), single(l.create(path))}
}

// replace deletes a node and creates it again, perhaps while the service is about to delete the old one.
func (l *Load) replace() []Request {
	path := l.path()
	return []Request{single(deletion(path, -1)), single(l.create(path))}
}

// quotaRequests read the usage of p2, and set or remove its quota. The two nodes of a quota always change together.
func (l *Load) quotaRequests() (requests []Request) {
	path := messages.QuotaPath
	for name := range strings.SplitSeq(l.join("p2")[1:], "/") {
		path += "/" + name
		requests = append(requests, single(openNode(path, nil)))
	}
	limits, usage := path+"/"+messages.QuotaLimitNode, path+"/"+messages.QuotaStatNode
	text := fmt.Appendf(nil, "count=-1,bytes=-1=;byteHardLimit=%d;countHardLimit=%d", choose(l, -1, 20, 40), choose(l, -1, 2, 3))
	ops := []jute.MultiOp{openNode(limits, text), openNode(usage, []byte("count=0,bytes=0"))}
	switch l.rand.IntN(4) {
	case 0:
		ops = []jute.MultiOp{deletion(usage, -1), deletion(limits, -1)}
	case 1:
		ops = []jute.MultiOp{{Op: messages.OpSetData, Record: jute.SetDataRequest{Path: limits, Data: text, Version: -1}}}
	}
	read := jute.MultiOp{Op: messages.OpGetData, Record: jute.PathWatch{Path: []byte(usage)}}
	return append(requests, single(read), Request{messages.OpMulti, jute.AppendMulti(nil, ops)}, single(read))
}
