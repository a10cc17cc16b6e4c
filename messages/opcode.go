package messages

import (
	"cmp"
	"strconv"
)

// OpCode is the type field of a request header.
type OpCode int32

// The operations of the protocol. Those with a negative code never come from a client, but for OpCloseSession.
const (
	OpNotification         OpCode = 0
	OpCreate               OpCode = 1
	OpDelete               OpCode = 2
	OpExists               OpCode = 3
	OpGetData              OpCode = 4
	OpSetData              OpCode = 5
	OpGetACL               OpCode = 6
	OpSetACL               OpCode = 7
	OpGetChildren          OpCode = 8
	OpSync                 OpCode = 9
	OpPing                 OpCode = 11
	OpGetChildren2         OpCode = 12
	OpCheck                OpCode = 13
	OpMulti                OpCode = 14
	OpCreate2              OpCode = 15
	OpReconfig             OpCode = 16
	OpCheckWatches         OpCode = 17
	OpRemoveWatches        OpCode = 18
	OpCreateContainer      OpCode = 19
	OpDeleteContainer      OpCode = 20
	OpCreateTTL            OpCode = 21
	OpMultiRead            OpCode = 22
	OpAuth                 OpCode = 100
	OpSetWatches           OpCode = 101
	OpSASL                 OpCode = 102
	OpGetEphemerals        OpCode = 103
	OpGetAllChildrenNumber OpCode = 104
	OpSetWatches2          OpCode = 105
	OpAddWatch             OpCode = 106
	OpWhoAmI               OpCode = 107
	// OpPut is Troupe's own: it makes or changes a node with the counters and times that it had elsewhere, see jute.PutRequest.
	OpPut OpCode = 1000
	// OpChildrenPage and OpWalk are Troupe's own, too: they look through large trees in small steps, see jute.ChildrenPageRequest and
	// jute.WalkRequest.
	OpChildrenPage  OpCode = 1001
	OpWalk          OpCode = 1002
	OpCreateSession OpCode = -10
	OpCloseSession  OpCode = -11
	OpError         OpCode = -1
	// OpReattach is the server's own operation for a client that reattaches its session: it passes the commit processor like a write, so
	// that the client never sees an older state than the one in which the leader found the session alive.
	OpReattach OpCode = -12
	// OpRejected is the server's own operation for a request that a custom stage has rejected: it goes the request's way, in its place, and
	// is answered with a code. Its body is that code and the client's operation.
	OpRejected OpCode = -13
)

// The operations that ClickHouse Keeper adds to the protocol. A server accepts them only with the setting keeper.compatible.
const (
	OpFilteredList          OpCode = 500
	OpCheckNotExists        OpCode = 501
	OpCreateIfNotExists     OpCode = 502
	OpRemoveRecursive       OpCode = 503
	OpCheckStat             OpCode = 504
	OpTryRemove             OpCode = 505
	OpFilteredListWithStats OpCode = 506
	OpListRecursive         OpCode = 507
	OpListWithOptions       OpCode = 508
)

// Special xids of requests and replies.
const (
	XidWatchEvent int32 = -1
	XidPing       int32 = -2
	XidAuth       int32 = -4
	XidSetWatches int32 = -8
)

// opInfo is a row of opTable.
type opInfo struct {
	name      string
	short     string // as the four-letter word cons prints it
	write     bool   // see IsWrite
	read      bool   // see IsRead
	variantOf OpCode // see Base; 0 if the operation is not a variant
	keeperFor OpCode // see Equivalent; set for all of Keeper's operations, and for no others
}

// opRow is the offset between an opcode and its index in opTable.
const opRow = -OpRejected

// opTable describes the operations. It is an array because every request is looked up several times. CONTRIBUTING.md lists the steps
// for adding an operation.
var opTable = [...]opInfo{
	opRow + OpCreate:               {name: "create", short: "CREA", write: true},
	opRow + OpDelete:               {name: "delete", short: "DELE", write: true},
	opRow + OpExists:               {name: "exists", short: "EXIS", read: true},
	opRow + OpGetData:              {name: "getData", short: "GETD", read: true},
	opRow + OpSetData:              {name: "setData", short: "SETD", write: true},
	opRow + OpGetACL:               {name: "getACL", short: "GETA", read: true},
	opRow + OpSetACL:               {name: "setACL", short: "SETA", write: true},
	opRow + OpGetChildren:          {name: "getChildren", short: "GETC", read: true},
	opRow + OpSync:                 {name: "sync", short: "SYNC"},
	opRow + OpPing:                 {name: "ping", short: "PING"},
	opRow + OpGetChildren2:         {name: "getChildren2", short: "GETC", read: true, variantOf: OpGetChildren},
	opRow + OpCheck:                {name: "check", short: "CHEC", write: true},
	opRow + OpMulti:                {name: "multi", short: "MULT", write: true},
	opRow + OpCreate2:              {name: "create2", short: "CREA", write: true, variantOf: OpCreate},
	opRow + OpReconfig:             {name: "reconfig", short: "RECO", write: true},
	opRow + OpCheckWatches:         {name: "checkWatches", short: "CHKW"},
	opRow + OpRemoveWatches:        {name: "removeWatches", short: "REMW"},
	opRow + OpCreateContainer:      {name: "createContainer", short: "CREA", write: true, variantOf: OpCreate},
	opRow + OpDeleteContainer:      {name: "deleteContainer", short: "DELE", write: true},
	opRow + OpCreateTTL:            {name: "createTTL", short: "CREA", write: true, variantOf: OpCreate},
	opRow + OpMultiRead:            {name: "multiRead", short: "MLTR", read: true},
	opRow + OpAuth:                 {name: "auth", short: "AUTH"},
	opRow + OpSetWatches:           {name: "setWatches", short: "SETW"},
	opRow + OpSASL:                 {name: "sasl", short: "SASL"},
	opRow + OpGetEphemerals:        {name: "getEphemerals", short: "GETE", read: true},
	opRow + OpGetAllChildrenNumber: {name: "getAllChildrenNumber", short: "GETACN", read: true},
	opRow + OpSetWatches2:          {name: "setWatches2", short: "STW2", variantOf: OpSetWatches},
	opRow + OpAddWatch:             {name: "addWatch", short: "ADDW"},
	opRow + OpWhoAmI:               {name: "whoAmI", short: "HOMI"},
	opRow + OpPut:                  {name: "put", short: "PUT", write: true},
	opRow + OpChildrenPage:         {name: "childrenPage", short: "PAGE", read: true},
	opRow + OpWalk:                 {name: "walk", short: "WALK", read: true},
	opRow + OpCreateSession:        {name: "createSession", short: "SESS", write: true},
	opRow + OpCloseSession:         {name: "closeSession", short: "CLOS", write: true},
	opRow + OpError:                {name: "error", short: "NA"},

	opRow + OpFilteredList:          {name: "filteredList", short: "FLST", read: true, keeperFor: OpGetChildren},
	opRow + OpCheckNotExists:        {name: "checkNotExists", short: "CHNE", write: true, keeperFor: OpCheck},
	opRow + OpCreateIfNotExists:     {name: "createIfNotExists", short: "CRNE", write: true, keeperFor: OpCreate},
	opRow + OpRemoveRecursive:       {name: "removeRecursive", short: "RMRE", write: true, keeperFor: OpDelete},
	opRow + OpCheckStat:             {name: "checkStat", short: "CHST", write: true, keeperFor: OpCheck},
	opRow + OpTryRemove:             {name: "tryRemove", short: "TRYR", write: true, keeperFor: OpDelete},
	opRow + OpFilteredListWithStats: {name: "filteredListWithStats", short: "FLSS", read: true, keeperFor: OpGetChildren},
	opRow + OpListRecursive:         {name: "listRecursive", short: "LSTR", read: true, keeperFor: OpGetChildren},
	opRow + OpListWithOptions:       {name: "listWithOptions", short: "LSTO", read: true, keeperFor: OpGetChildren},
}

// info returns the operation's row, or an empty row.
func (o OpCode) info() *opInfo {
	if i := uint32(opRow + o); i < uint32(len(opTable)) {
		return &opTable[i]
	}
	return &opTable[opRow+OpNotification]
}

// OpCodes returns the operations that clients can request, in ascending order. They include Keeper's operations and OpCreateSession,
// which a client requests with its handshake.
func OpCodes() []OpCode {
	var ops []OpCode
	for i := range opTable {
		if op := OpCode(i) - opRow; opTable[i].name != "" && op != OpError {
			ops = append(ops, op)
		}
	}
	return ops
}

// String is the operation's name in ZooKeeper's sources, or its number.
func (o OpCode) String() string {
	if name := o.info().name; name != "" {
		return name
	}
	return "op" + strconv.Itoa(int(o))
}

// Short is the abbreviation that the word cons prints as lop.
func (o OpCode) Short() string { return cmp.Or(o.info().short, "NA") }

// IsWrite reports whether the operation is validated by prep and becomes a transaction.
func (o OpCode) IsWrite() bool { return o.info().write }

// IsRead reports whether the operation returns state of the tree, so that a client can require it to be linearizable. Operations that
// concern only the session or its watches, and sync, are neither reads nor writes.
func (o OpCode) IsRead() bool { return o.info().read }

// IsKeeper reports whether the operation is one of ClickHouse Keeper's extensions.
func (o OpCode) IsKeeper() bool { return o.info().keeperFor != 0 }

// Known reports whether every server accepts the operation from a client. It is false for Keeper's operations, which depend on a setting.
func (o OpCode) Known() bool {
	i := o.info()
	return i.name != "" && i.keeperFor == 0 && (o > 0 || o == OpCloseSession)
}

// Base returns the operation of which o is a variant, such as OpCreate for OpCreateTTL, or o itself if it is not a variant. Variants
// share a record type in package jute, but their encodings and replies can differ: switch on Base, and pass o to the decoder.
func (o OpCode) Base() OpCode {
	if base := o.info().variantOf; base != 0 {
		return base
	}
	return o
}

// Equivalent returns the ZooKeeper operation that stands for one of Keeper's in custom stages and metrics, and o itself for all others.
func (o OpCode) Equivalent() OpCode {
	if op := o.info().keeperFor; op != 0 {
		return op
	}
	return o
}
