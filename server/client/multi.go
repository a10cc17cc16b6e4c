package client

import (
	"context"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// CreateOp returns an operation for Multi that creates a node. It ignores CreateOptions.Parents.
func CreateOp(path string, data []byte, o CreateOptions) Op {
	return Op{Op: o.Mode.op(false), Record: createRequest(path, data, o)}
}

// SetOp returns an operation for Multi that replaces a node's data.
func SetOp(path string, data []byte, version int32) Op {
	return Op{Op: messages.OpSetData, Record: jute.SetDataRequest{Path: path, Data: data, Version: version}}
}

// DeleteOp returns an operation for Multi that deletes a node.
func DeleteOp(path string, version int32) Op {
	return Op{Op: messages.OpDelete, Record: jute.PathVersion{Path: path, Version: version}}
}

// CheckOp returns an operation that makes a Multi fail unless the node has the given version.
func CheckOp(path string, version int32) Op {
	return Op{Op: messages.OpCheck, Record: jute.PathVersion{Path: path, Version: version}}
}

// GetOp returns an operation for MultiRead that reads a node's data and Stat.
func GetOp(path string) Op {
	return Op{Op: messages.OpGetData, Record: jute.PathWatch{Path: []byte(path)}}
}

// ChildrenOp returns an operation for MultiRead that lists a node's children.
func ChildrenOp(path string) Op {
	return Op{Op: messages.OpGetChildren, Record: jute.PathWatch{Path: []byte(path)}}
}

// Multi applies all the operations or none. If one fails, the error names it and its path, and the results show its position.
func (c *Client) Multi(ctx context.Context, ops ...Op) ([]OpResult, error) {
	results, reason, err := c.multi(ctx, messages.OpMulti, ops)
	if err != nil {
		return nil, err
	}
	for i, r := range results {
		if r.Op == messages.OpError && r.Err != messages.ErrOK && i < len(ops) {
			return results, &Error{Op: ops[i].Op, Path: opPath(ops[i]), Err: r.Err, Rejection: reason, outcome: OutcomeDone}
		}
	}
	return results, nil
}

// MultiRead runs GetOp and ChildrenOp operations at one point in time. Each can fail separately: its result then has a nonzero Err.
func (c *Client) MultiRead(ctx context.Context, ops ...Op) ([]OpResult, error) {
	results, _, err := c.multi(ctx, messages.OpMultiRead, ops)
	return results, err
}

// multi returns the results, and the reason for a failed operation if the server gave one.
func (c *Client) multi(ctx context.Context, op messages.OpCode, ops []Op) ([]OpResult, *messages.Rejection, error) {
	sent := ops
	if c.opts.Chroot != "" || c.opts.InheritACL {
		sent = make([]Op, len(ops))
		for i, o := range ops {
			sent[i] = c.moved(o)
		}
	}
	var results []OpResult
	var reason *messages.Rejection
	err := c.do(ctx, &Call{Op: op}, "", MultiRecord(sent), func(d *jute.Decoder) {
		results = jute.DecodeMultiResults(d)
		reason = jute.DecodeRejection(d.Rest())
	})
	for i := range results {
		if results[i].Path != "" {
			results[i].Path = c.clientPath(results[i].Path)
		}
	}
	return results, reason, err
}

// moved puts the operation's path below the chroot, and applies Options.InheritACL.
func (c *Client) moved(o Op) Op {
	switch r := o.Record.(type) {
	case jute.CreateRequest:
		r.Path = c.createPath(r.Path, Mode(r.Flags))
		o.Record = c.withDefaults(r)
	case jute.PathVersion:
		r.Path = c.serverPath(r.Path)
		o.Record = r
	case jute.SetDataRequest:
		r.Path = c.serverPath(r.Path)
		o.Record = r
	case jute.PathWatch:
		r.Path = []byte(c.serverPath(string(r.Path)))
		o.Record = r
	}
	return o
}

func opPath(o Op) string {
	switch r := o.Record.(type) {
	case jute.CreateRequest:
		return r.Path
	case jute.PathVersion:
		return r.Path
	case jute.SetDataRequest:
		return r.Path
	case jute.PathWatch:
		return string(r.Path)
	}
	return ""
}
