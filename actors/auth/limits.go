package auth

import (
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

// Limits bounds the identities and ACLs that a server accepts from a client. A connection's identities are sent with each of its
// writes, and an "auth" entry in an ACL expands to all of them, so without limits a short request could produce a huge transaction.
// Zero means no limit.
type Limits struct {
	Identities    int // identities per connection (maxIdentitiesPerConnection)
	IdentityBytes int // total size of a connection's identities (maxIdentityBytesPerConnection)
	ACLEntries    int // ACL entries per node (maxAclEntries)
	ACLBytes      int // size of a node's ACL after expanding "auth" entries (maxAclBytes)
}

// DefaultLimits returns limits far above what clients are known to need.
func DefaultLimits() Limits {
	return Limits{Identities: 100, IdentityBytes: 16 << 10, ACLEntries: 1000, ACLBytes: 64 << 10}
}

// LimitError describes a limit that a client exceeded. Code is the error code sent to the client.
type LimitError struct {
	Code  messages.ErrCode
	What  string // the quantity that is limited, as a plural noun
	Has   int64  // the amount that would have been reached if the request had been accepted
	Limit int64
	Key   string // the zoo.cfg key of the limit; empty if it is not configurable
}

// Error implements error.
func (e *LimitError) Error() string {
	text := fmt.Sprintf("too many %s: %d exceeds the limit of %d", e.What, e.Has, e.Limit)
	if e.Key == "" {
		return text
	}
	return text + " (" + e.Key + ")"
}

// Unwrap returns the error code.
func (e *LimitError) Unwrap() error { return e.Code }

// Over returns a *LimitError if the amount given as `has` exceeds limit, and nil otherwise. A limit of 0 means no limit.
func Over(code messages.ErrCode, what, key string, has, limit int64) error {
	if limit == 0 || has <= limit {
		return nil
	}
	return &LimitError{Code: code, What: what, Has: has, Limit: limit, Key: key}
}

// SetLimits replaces the default limits. The optional callback `reached` is called, from any goroutine, with the address (ip:port) of
// each client whose identities exceed a limit. Call SetLimits before the server starts.
func (r *Registry) SetLimits(l Limits, reached func(client string, err error)) {
	r.limits, r.reached = l, reached
}

// checkIdentities returns an error if these identities exceed the per-connection limits.
func (r *Registry) checkIdentities(peer Peer, ids []messages.Identity) error {
	bytes := 0
	for i := range ids {
		bytes += len(ids[i].Scheme) + len(ids[i].ID)
	}
	err := Over(messages.ErrAuthFailed, "identities on one connection", "maxIdentitiesPerConnection",
		int64(len(ids)), int64(r.limits.Identities))
	if err == nil {
		err = Over(messages.ErrAuthFailed, "bytes of identities on one connection", "maxIdentityBytesPerConnection",
			int64(bytes), int64(r.limits.IdentityBytes))
	}
	if err != nil && r.reached != nil {
		r.reached(peer.Remote, err)
	}
	return err
}

// aclList collects ACL entries and enforces the ACL limits.
type aclList struct {
	entries []messages.ACL
	bytes   int
}

func (l *aclList) add(o *Limits, entry messages.ACL) error {
	l.entries = append(l.entries, entry)
	l.bytes += len(entry.ID.Scheme) + len(entry.ID.ID)
	if err := Over(messages.ErrInvalidACL, "entries in the ACL", "maxAclEntries", int64(len(l.entries)), int64(o.ACLEntries)); err != nil {
		return err
	}
	return Over(messages.ErrInvalidACL, "bytes in the ACL", "maxAclBytes", int64(l.bytes), int64(o.ACLBytes))
}
