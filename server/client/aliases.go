package client

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// These aliases let a program use the client without importing the protocol packages.
type (
	// Stat is the metadata of a node.
	Stat = messages.Stat
	// ACL is one entry of a node's access control list.
	ACL = messages.ACL
	// Identity is the user to whom an ACL entry applies.
	Identity = messages.Identity
	// Perm is a set of permissions.
	Perm = messages.Perm
	// Op is one operation of Multi or MultiRead; see CreateOp, SetOp, DeleteOp, CheckOp, GetOp and ChildrenOp.
	Op = jute.MultiOp
	// OpResult is the result of one Op.
	OpResult = jute.MultiResult
	// ErrCode is an error that a server returned.
	ErrCode = messages.ErrCode
	// OpCode is the type of a request, as Hooks.Request and Error report it.
	OpCode = messages.OpCode
	// Zxid is the id of a transaction. Later transactions have larger ids.
	Zxid = messages.Zxid
	// SessionID is the id of a session.
	SessionID = messages.SessionID
	// Rejection names the custom stage that rejected a request, and its reason; see RejectionOf.
	Rejection = messages.Rejection
)

// AnyVersion matches every version of a node in Set, SetACL, Delete and the operations of Multi.
const AnyVersion = -1

// The permissions of an ACL entry.
const (
	PermRead   = messages.PermRead
	PermWrite  = messages.PermWrite
	PermCreate = messages.PermCreate
	PermDelete = messages.PermDelete
	PermAdmin  = messages.PermAdmin
	PermAll    = messages.PermAll
)

// The errors that a server returns, besides ErrSessionExpired and ErrAuthFailed. Test for them with errors.Is.
const (
	ErrNoNode                  = messages.ErrNoNode
	ErrNodeExists              = messages.ErrNodeExists
	ErrBadVersion              = messages.ErrBadVersion
	ErrNotEmpty                = messages.ErrNotEmpty
	ErrNoAuth                  = messages.ErrNoAuth
	ErrInvalidACL              = messages.ErrInvalidACL
	ErrBadArguments            = messages.ErrBadArguments
	ErrNoChildrenForEphemerals = messages.ErrNoChildrenForEphemerals
	ErrEphemeralOnLocalSession = messages.ErrEphemeralOnLocalSession
	ErrNoWatcher               = messages.ErrNoWatcher
	ErrNotReadOnly             = messages.ErrNotReadOnly
	ErrQuotaExceeded           = messages.ErrQuotaExceeded
	ErrThrottledOp             = messages.ErrThrottledOp
	ErrSessionMoved            = messages.ErrSessionMoved
	ErrUnknownSession          = messages.ErrUnknownSession
	ErrSessionClosedNeedsAuth  = messages.ErrSessionClosedNeedsAuth
	ErrNewConfigNoQuorum       = messages.ErrNewConfigNoQuorum
	ErrReconfigInProgress      = messages.ErrReconfigInProgress
	ErrReconfigDisabled        = messages.ErrReconfigDisabled
	ErrUnimplemented           = messages.ErrUnimplemented
	ErrMarshalling             = messages.ErrMarshalling
	ErrSystemError             = messages.ErrSystemError
	ErrRuntimeInconsistency    = messages.ErrRuntimeInconsistency
)
