package stages_test

import (
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// The nodes that the samples refer to. All but the last exist when a sample is sent, and the first has a data watch.
const (
	sampleNode      = "/tenant/node"
	sampleContainer = "/tenant/container"
	sampleMissing   = "/tenant/missing"
)

// A sample is a valid request, and what the server is expected to do with it.
type sample struct {
	path    string // the node that the request names; empty if there is none
	body    []byte
	reply   func(*jute.Decoder) // reads a successful reply; nil if the reply has no record
	code    messages.ErrCode    // the result, if the test's server or client cannot make the request succeed
	inMulti bool                // the operation can be part of a multi or multiRead
}

func reads[T any](decode func(*jute.Decoder) T) func(*jute.Decoder) {
	return func(d *jute.Decoder) { decode(d) }
}

func readsFor[T any](op messages.OpCode, decode func(*jute.Decoder, messages.OpCode) T) func(*jute.Decoder) {
	return func(d *jute.Decoder) { decode(d, op) }
}

// multiOf returns the record of a multi or multiRead with one part.
func multiOf(op messages.OpCode, body []byte) []byte {
	return jute.AppendMultiEnd(append(jute.AppendMultiHeader(nil, jute.MultiHeader{Op: op, Err: -1}), body...))
}

// operationSamples returns a sample of each operation, except those that maintain the session.
func operationSamples() map[messages.OpCode]sample {
	const node, missing = sampleNode, sampleMissing
	acl, stat, text := messages.WorldACL(messages.PermAll), reads(jute.DecodeStat), reads((*jute.Decoder).String)
	create := func(op messages.OpCode, flags int32, reply func(*jute.Decoder)) sample {
		r := jute.CreateRequest{Path: missing, ACL: acl, Flags: flags, TTL: 60_000}
		return sample{path: missing, body: r.Append(nil, op), reply: reply, inMulti: true}
	}
	list := func(op messages.OpCode) sample {
		r := jute.ListRequest{Version: jute.ListOrdered, Path: []byte(node), Limit: 10}
		return sample{path: node, body: r.Append(nil, op), reply: readsFor(op, jute.DecodeListReply), inMulti: true}
	}
	read := func(reply func(*jute.Decoder)) sample {
		return sample{path: node, body: (&jute.PathWatch{Path: []byte(node)}).Append(nil), reply: reply, inMulti: true}
	}
	versioned := func(path string) sample {
		return sample{path: path, body: (&jute.PathVersion{Path: path, Version: -1}).Append(nil), inMulti: true}
	}
	named := func(path string, reply func(*jute.Decoder)) sample {
		return sample{path: path, body: jute.Path(path).Append(nil), reply: reply}
	}
	watch := sample{path: node, body: (&jute.PathMode{Path: node, Mode: 2}).Append(nil)} // 2 selects data watches
	none := []string{}                                                                   // a null list is malformed
	watches := jute.SetWatches{Data: none, Exist: none, Child: none, Persistent: none, PersistentRecursive: none}
	set := (&jute.SetDataRequest{Path: node, Version: -1}).Append(nil)
	anyStat := messages.Stat{
		Czxid: ^messages.Zxid(0), Mzxid: ^messages.Zxid(0), Pzxid: ^messages.Zxid(0), Ctime: -1, Mtime: -1, Version: -1, Cversion: -1,
		Aversion: -1, EphemeralOwner: -1, DataLength: -1, NumChildren: -1,
	}
	pathAndStat, results := readsFor(messages.OpCreate2, jute.DecodeCreateReply), reads(jute.DecodeMultiResults)
	check := versioned(node)
	check.code = messages.ErrUnimplemented // ZooKeeper executes a check only in a multi

	return map[messages.OpCode]sample{
		messages.OpCreate:          create(messages.OpCreate, 0, text),
		messages.OpCreate2:         create(messages.OpCreate2, 0, pathAndStat),
		messages.OpCreateContainer: create(messages.OpCreateContainer, stage.FlagContainer, pathAndStat),
		messages.OpCreateTTL:       create(messages.OpCreateTTL, stage.FlagTTL, pathAndStat),
		messages.OpDelete:          versioned(node),
		messages.OpDeleteContainer: named(sampleContainer, nil),
		messages.OpSetData:         {path: node, body: set, reply: stat, inMulti: true},
		messages.OpSetACL:          {path: node, body: (&jute.SetACLRequest{Path: node, ACL: acl, Version: -1}).Append(nil), reply: stat},
		messages.OpCheck:           check,
		messages.OpMulti:           {path: node, body: multiOf(messages.OpSetData, set), reply: results},
		messages.OpReconfig:        {body: (&jute.ReconfigRequest{Leaving: "3", ConfigID: -1}).Append(nil), code: messages.ErrReconfigDisabled},
		messages.OpPut:             {path: missing, body: (&jute.PutRequest{Path: missing, ACL: acl}).Append(nil), code: messages.ErrNoAuth},
		messages.OpCloseSession:    {},

		messages.OpExists:               read(stat),
		messages.OpGetData:              read(reads(jute.DecodeDataReply)),
		messages.OpGetChildren:          read(readsFor(messages.OpGetChildren, jute.DecodeChildrenReply)),
		messages.OpGetChildren2:         read(readsFor(messages.OpGetChildren2, jute.DecodeChildrenReply)),
		messages.OpGetACL:               named(node, reads(jute.DecodeACLReply)),
		messages.OpGetEphemerals:        named(node, reads((*jute.Decoder).Strings)),
		messages.OpGetAllChildrenNumber: named(node, reads((*jute.Decoder).Int)),
		messages.OpMultiRead:            {path: node, body: multiOf(messages.OpGetData, read(nil).body), reply: results},
		messages.OpChildrenPage: {
			path: node, body: (&jute.ChildrenPageRequest{Path: node, Limit: 10}).Append(nil), reply: reads(jute.DecodeChildrenPageReply),
		},
		messages.OpWalk: {path: node, body: (&jute.WalkRequest{Path: node}).Append(nil), reply: reads(jute.DecodeWalkReply)},

		messages.OpSync:          named(node, text),
		messages.OpWhoAmI:        {reply: reads(jute.DecodeWhoAmIReply)},
		messages.OpAddWatch:      {path: node, body: (&jute.PathMode{Path: node}).Append(nil), reply: reads((*jute.Decoder).Int)},
		messages.OpCheckWatches:  watch,
		messages.OpRemoveWatches: watch,
		messages.OpSetWatches:    {body: watches.Append(nil, messages.OpSetWatches)},
		messages.OpSetWatches2:   {body: watches.Append(nil, messages.OpSetWatches2)},

		messages.OpCreateIfNotExists: create(messages.OpCreateIfNotExists, 0, text),
		messages.OpTryRemove:         versioned(node),
		messages.OpCheckNotExists:    versioned(missing),
		messages.OpRemoveRecursive:   {path: node, body: (&jute.RemoveRecursiveRequest{Path: node, Limit: 9}).Append(nil), inMulti: true},
		messages.OpCheckStat: {
			path: node, body: (&jute.CheckStatRequest{Path: node, Version: -1, Stat: anyStat}).Append(nil), inMulti: true,
		},
		messages.OpFilteredList:          list(messages.OpFilteredList),
		messages.OpFilteredListWithStats: list(messages.OpFilteredListWithStats),
		messages.OpListRecursive:         list(messages.OpListRecursive),
		messages.OpListWithOptions:       list(messages.OpListWithOptions),
	}
}
