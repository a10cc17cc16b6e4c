package client

import (
	"context"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Mode is the kind of node to create.
type Mode int32

// The modes. A sequential one appends a ten-digit number to the name.
const (
	Persistent              Mode = 0
	Ephemeral               Mode = 1 // deleted when its session ends
	PersistentSequential    Mode = 2
	EphemeralSequential     Mode = 3
	Container               Mode = 4 // deleted some time after its last child
	PersistentTTL           Mode = 5 // deleted when it has no children and was not changed for its TTL
	PersistentSequentialTTL Mode = 6
)

func (m Mode) op(withStat bool) messages.OpCode {
	switch {
	case m == Container:
		return messages.OpCreateContainer
	case m == PersistentTTL, m == PersistentSequentialTTL:
		return messages.OpCreateTTL
	case withStat:
		return messages.OpCreate2
	}
	return messages.OpCreate
}

func (m Mode) sequential() bool {
	return m == PersistentSequential || m == EphemeralSequential || m == PersistentSequentialTTL
}

// CreateOptions describes a node to create. The zero value means a persistent node that all clients may access.
type CreateOptions struct {
	Mode Mode
	ACL  []ACL         // nil means world:anyone:cdrwa; an empty list is sent as it is
	TTL  time.Duration // with the TTL modes, in whole milliseconds

	// Parents creates the node's missing ancestors, with the same ACL, and creates them again if they are deleted in the meantime.
	Parents bool
	// ParentMode is the mode of those ancestors: Persistent, or Container so that the server deletes them when they become empty.
	ParentMode Mode
}

// NewCreate is a low-level function that returns a request for CreateRecord. All clients may access the node.
func NewCreate(path string, data []byte, mode Mode) jute.CreateRequest {
	return createRequest(path, data, CreateOptions{Mode: mode, ACL: messages.WorldACL(messages.PermAll)})
}

// defaultACL is shared, so that its address distinguishes it from an open ACL that the caller has chosen.
var defaultACL = messages.WorldACL(messages.PermAll)

// withDefaults applies Options.InheritACL to the result of createRequest.
func (c *Client) withDefaults(r jute.CreateRequest) jute.CreateRequest {
	if c.opts.InheritACL && len(r.ACL) == 1 && &r.ACL[0] == &defaultACL[0] {
		r.ACL = messages.InheritedACL()
	}
	return r
}

func createRequest(path string, data []byte, o CreateOptions) jute.CreateRequest {
	if o.ACL == nil {
		o.ACL = defaultACL
	}
	return jute.CreateRequest{Path: path, Data: data, ACL: o.ACL, Flags: int32(o.Mode), TTL: o.TTL.Milliseconds()}
}

// Create creates a node that all clients may access, and returns its path, including the number of a sequential node. data may be nil.
func (c *Client) Create(ctx context.Context, path string, data []byte, mode Mode) (string, error) {
	return c.CreateWith(ctx, path, data, CreateOptions{Mode: mode})
}

// CreateWith creates a node with the given options and returns its path. It sends the oldest request type that supports the options.
func (c *Client) CreateWith(ctx context.Context, path string, data []byte, o CreateOptions) (string, error) {
	created, _, err := c.create(ctx, o.Mode.op(false), path, data, o)
	return created, err
}

// CreateStat is like CreateWith, and also returns the node's Stat.
func (c *Client) CreateStat(ctx context.Context, path string, data []byte, o CreateOptions) (string, Stat, error) {
	return c.create(ctx, o.Mode.op(true), path, data, o)
}

func (c *Client) create(ctx context.Context, op messages.OpCode, path string, data []byte, o CreateOptions) (string, Stat, error) {
	var r jute.CreateReply
	rec := CreateRecord(op, c.withDefaults(createRequest(c.createPath(path, o.Mode), data, o)))
	create := func() error {
		return c.do(ctx, &Call{Op: op}, path, rec, func(d *jute.Decoder) { r = jute.DecodeCreateReply(d, op) })
	}
	var err error
	if o.Parents {
		err = withParent(create, func() error { return c.CreateParents(ctx, path, CreateOptions{Mode: o.ParentMode, ACL: o.ACL}) })
	} else {
		err = create()
	}
	return c.clientPath(r.Path), r.Stat, err
}

// Set replaces a node's data if the node has the given version, which may be AnyVersion.
func (c *Client) Set(ctx context.Context, path string, data []byte, version int32) (Stat, error) {
	return c.change(ctx, messages.OpSetData, path,
		&jute.SetDataRequest{Path: c.serverPath(path), Data: data, Version: version})
}

// SetACL replaces a node's access control list if Stat.Aversion equals version, which may be AnyVersion.
func (c *Client) SetACL(ctx context.Context, path string, acl []ACL, version int32) (Stat, error) {
	return c.change(ctx, messages.OpSetACL, path, &jute.SetACLRequest{Path: c.serverPath(path), ACL: acl, Version: version})
}

func (c *Client) change(ctx context.Context, op messages.OpCode, path string, rec Record) (Stat, error) {
	var s Stat
	err := c.do(ctx, &Call{Op: op}, path, rec, func(d *jute.Decoder) { s = jute.DecodeStat(d) })
	return s, err
}

// Delete deletes a node without children if it has the given version, which may be AnyVersion.
func (c *Client) Delete(ctx context.Context, path string, version int32) error {
	return c.do(ctx, &Call{Op: messages.OpDelete}, path,
		&jute.PathVersion{Path: c.serverPath(path), Version: version}, nil)
}

// Reconfig is the argument of the operator call [Client.Reconfig]. Either Members holds the complete new membership, or Joining and Leaving
// list the changes. Empty fields are not sent.
type Reconfig struct {
	Joining, Leaving, Members string
	Version                   int64 // that the present configuration must have; -1 fits all
}

// Append implements [Record].
func (r Reconfig) Append(dst []byte) []byte {
	for _, s := range []string{r.Joining, r.Leaving, r.Members} {
		if s == "" { // null: an empty Members would mean an ensemble of nobody
			dst = jute.AppendNullableString(dst, nil)
			continue
		}
		dst = jute.AppendString(dst, s)
	}
	return jute.AppendLong(dst, r.Version)
}

// Reconfig is an operator call that changes the ensemble's membership and returns the new configuration.
func (c *Client) Reconfig(ctx context.Context, r Reconfig) ([]byte, Stat, error) {
	var reply jute.DataReply
	err := c.do(ctx, &Call{Op: messages.OpReconfig}, "", r, func(d *jute.Decoder) { reply = jute.DecodeDataReply(d) })
	return reply.Data, reply.Stat, err
}
