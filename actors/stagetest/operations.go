package stagetest

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
)

// call sends a request and waits for its reply, advancing the clock if a stage delays the request. It ends the test if no reply arrives.
func (c *Client) call(op messages.OpCode, body []byte) Reply {
	c.Ask(op, body)
	c.wait(op, func() bool { return len(c.session.Waiting) == 0 })
	replies := c.Take()
	return replies[len(replies)-1]
}

func (c *Client) wait(op messages.OpCode, answered func() bool) {
	done := func() bool { c.receive(); return answered() || c.wrong != nil || c.Closed() }
	if !c.s.await(done) {
		// Once a stage is found to be stuck, its policy decides the reply.
		for _, active := range c.s.stages {
			c.s.passUntil(active.Limit*5/4, done)
		}
	}
	switch {
	case c.wrong != nil:
		c.s.fail("%v", c.wrong)
	case answered():
	case c.Closed():
		c.s.fail("%v was not answered: the connection is closed; call Connect again after a failure, an election or a session timeout", op)
	default:
		c.s.fail("%v was not answered", op)
	}
}

// Login authenticates the client with the digest scheme, so that stages see the user in Item.Identities. Any password is accepted.
func (c *Client) Login(user, password string) messages.ErrCode {
	c.auth = nil
	c.peer.Send(jutetest.Auth("digest", user+":"+password))
	c.wait(messages.OpAuth, func() bool { return c.auth != nil })
	return c.auth.Err
}

// Close closes the session, which deletes its ephemeral nodes.
func (c *Client) Close() messages.ErrCode { return c.call(messages.OpCloseSession, nil).Err }

// Create creates a persistent node that any client may read and write, and returns the error code of the reply.
func (c *Client) Create(path, data string) messages.ErrCode {
	return c.call(messages.OpCreate, createBody(path, data)).Err
}

// CreateEphemeral is like Create, but the node is deleted when the session ends.
func (c *Client) CreateEphemeral(path, data string) messages.ErrCode {
	r := createRequest(path, data, stage.FlagEphemeral)
	return c.call(messages.OpCreate, r.Append(nil, messages.OpCreate)).Err
}

// CreateSequential is like Create, but appends a sequence number to the path. It also returns the path of the new node.
func (c *Client) CreateSequential(path, data string) (string, messages.ErrCode) {
	r := createRequest(path, data, stage.FlagSequential)
	return c.call(messages.OpCreate, r.Append(nil, messages.OpCreate)).text()
}

// Set replaces the data of a node, whatever its version.
func (c *Client) Set(path, data string) messages.ErrCode {
	return c.call(messages.OpSetData, setBody(path, data)).Err
}

// Delete deletes a node, whatever its version.
func (c *Client) Delete(path string) messages.ErrCode {
	return c.call(messages.OpDelete, deleteBody(path)).Err
}

// Get returns the data of a node.
func (c *Client) Get(path string) (string, messages.ErrCode) {
	return c.call(messages.OpGetData, readBody(path)).text()
}

// Children returns the names of a node's children in sorted order.
func (c *Client) Children(path string) ([]string, messages.ErrCode) {
	r := c.call(messages.OpGetChildren, readBody(path))
	if r.Err != messages.ErrOK {
		return nil, r.Err
	}
	d := jute.NewDecoder(r.Body)
	return slices.Sorted(slices.Values(d.Strings())), messages.ErrOK
}

// Multi executes the operations atomically; see CreateOp, SetOp, DeleteOp and CheckOp. It returns the error code of the request or of the
// operation that failed.
func (c *Client) Multi(ops ...jute.MultiOp) messages.ErrCode {
	r := c.call(messages.OpMulti, jute.AppendMulti(nil, ops))
	if r.Err != messages.ErrOK {
		return r.Err
	}
	d := jute.NewDecoder(r.Body)
	for _, result := range jute.DecodeMultiResults(&d) {
		if result.Err != messages.ErrOK {
			return result.Err
		}
	}
	return messages.ErrOK
}

// CreateOp returns the equivalent of Create for Multi.
func CreateOp(path, data string) jute.MultiOp {
	return jute.MultiOp{Op: messages.OpCreate, Record: createRequest(path, data, 0)}
}

// SetOp returns the equivalent of Set for Multi.
func SetOp(path, data string) jute.MultiOp {
	return jute.MultiOp{Op: messages.OpSetData, Record: jute.SetDataRequest{Path: path, Data: []byte(data), Version: -1}}
}

// DeleteOp returns the equivalent of Delete for Multi.
func DeleteOp(path string) jute.MultiOp {
	return jute.MultiOp{Op: messages.OpDelete, Record: jute.PathVersion{Path: path, Version: -1}}
}

// CheckOp returns an operation for Multi that fails unless the node has the version.
func CheckOp(path string, version int32) jute.MultiOp {
	return jute.MultiOp{Op: messages.OpCheck, Record: jute.PathVersion{Path: path, Version: version}}
}

// text decodes a reply that starts with a path or with a node's data.
func (r Reply) text() (string, messages.ErrCode) {
	if r.Err != messages.ErrOK {
		return "", r.Err
	}
	d := jute.NewDecoder(r.Body)
	return string(d.Buffer()), messages.ErrOK
}

func createRequest(path, data string, flags int32) jute.CreateRequest {
	return jute.CreateRequest{Path: path, Data: []byte(data), ACL: messages.WorldACL(messages.PermAll), Flags: flags}
}

func createBody(path, data string) []byte {
	r := createRequest(path, data, 0)
	return r.Append(nil, messages.OpCreate)
}

func setBody(path, data string) []byte {
	r := jute.SetDataRequest{Path: path, Data: []byte(data), Version: -1}
	return r.Append(nil)
}

func deleteBody(path string) []byte { return (&jute.PathVersion{Path: path, Version: -1}).Append(nil) }

func readBody(path string) []byte { return (&jute.PathWatch{Path: []byte(path)}).Append(nil) }
