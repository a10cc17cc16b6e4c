package messages

import "strconv"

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

type opInfo struct {
	name  string
	short string // as the four-letter word cons prints it
	write bool   // goes through prep
}

var opInfos = map[OpCode]opInfo{
	OpCreate:               {"create", "CREA", true},
	OpDelete:               {"delete", "DELE", true},
	OpExists:               {"exists", "EXIS", false},
	OpGetData:              {"getData", "GETD", false},
	OpSetData:              {"setData", "SETD", true},
	OpGetACL:               {"getACL", "GETA", false},
	OpSetACL:               {"setACL", "SETA", true},
	OpGetChildren:          {"getChildren", "GETC", false},
	OpSync:                 {"sync", "SYNC", false},
	OpPing:                 {"ping", "PING", false},
	OpGetChildren2:         {"getChildren2", "GETC", false},
	OpCheck:                {"check", "CHEC", true},
	OpMulti:                {"multi", "MULT", true},
	OpCreate2:              {"create2", "CREA", true},
	OpReconfig:             {"reconfig", "RECO", true},
	OpCheckWatches:         {"checkWatches", "CHKW", false},
	OpRemoveWatches:        {"removeWatches", "REMW", false},
	OpCreateContainer:      {"createContainer", "CREA", true},
	OpDeleteContainer:      {"deleteContainer", "DELE", true},
	OpCreateTTL:            {"createTTL", "CREA", true},
	OpMultiRead:            {"multiRead", "MLTR", false},
	OpAuth:                 {"auth", "AUTH", false},
	OpSetWatches:           {"setWatches", "SETW", false},
	OpSASL:                 {"sasl", "SASL", false},
	OpGetEphemerals:        {"getEphemerals", "GETE", false},
	OpGetAllChildrenNumber: {"getAllChildrenNumber", "GETACN", false},
	OpSetWatches2:          {"setWatches2", "STW2", false},
	OpAddWatch:             {"addWatch", "ADDW", false},
	OpWhoAmI:               {"whoAmI", "HOMI", false},
	OpPut:                  {"put", "PUT", true},
	OpChildrenPage:         {"childrenPage", "PAGE", false},
	OpWalk:                 {"walk", "WALK", false},
	OpCreateSession:        {"createSession", "SESS", true},
	OpCloseSession:         {"closeSession", "CLOS", true},
	OpError:                {"error", "NA", false},

	OpFilteredList:          {"filteredList", "FLST", false},
	OpCheckNotExists:        {"checkNotExists", "CHNE", true},
	OpCreateIfNotExists:     {"createIfNotExists", "CRNE", true},
	OpRemoveRecursive:       {"removeRecursive", "RMRE", true},
	OpCheckStat:             {"checkStat", "CHST", true},
	OpTryRemove:             {"tryRemove", "TRYR", true},
	OpFilteredListWithStats: {"filteredListWithStats", "FLSS", false},
	OpListRecursive:         {"listRecursive", "LSTR", false},
	OpListWithOptions:       {"listWithOptions", "LSTO", false},
}

// String is the operation's name in ZooKeeper's sources, or its number.
func (o OpCode) String() string {
	if i, ok := opInfos[o]; ok {
		return i.name
	}
	return "op" + strconv.Itoa(int(o))
}

// Short is the abbreviation that the word cons prints as lop.
func (o OpCode) Short() string {
	if i, ok := opInfos[o]; ok {
		return i.short
	}
	return "NA"
}

// IsWrite tells whether the operation is validated by prep and becomes a transaction.
func (o OpCode) IsWrite() bool {
	switch o {
	case OpGetData, OpExists, OpPing, OpGetChildren2, OpGetChildren: // the frequent ones, without a map access
		return false
	case OpSetData, OpCreate, OpCreate2, OpDelete:
		return true
	}
	return opInfos[o].write
}

// IsKeeper reports whether the operation is one of ClickHouse Keeper's extensions.
func (o OpCode) IsKeeper() bool { return o >= OpFilteredList && o <= OpListWithOptions }

// Known reports whether every server accepts the operation from a client. It is false for Keeper's operations, which depend on a setting.
func (o OpCode) Known() bool {
	_, ok := opInfos[o]
	return ok && !o.IsKeeper() && (o > 0 || o == OpCloseSession)
}
