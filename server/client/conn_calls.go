package client

import (
	"context"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// sessionFor returns the session for one request. Its error means that the request was not sent.
func (c *Conn) sessionFor(ctx context.Context, op messages.OpCode, path string) (*Client, error) {
	s, err := c.Session(ctx)
	if err != nil {
		return nil, &Error{Op: op, Path: path, Err: err, outcome: OutcomeNotSent}
	}
	return s, nil
}

// Get returns a node's data and Stat. See Client.Get.
func (c *Conn) Get(ctx context.Context, path string) ([]byte, messages.Stat, error) {
	s, err := c.sessionFor(ctx, messages.OpGetData, path)
	if err != nil {
		return nil, messages.Stat{}, err
	}
	return s.Get(ctx, path)
}

// Exists returns a node's Stat, or ErrNoNode. See Client.Exists.
func (c *Conn) Exists(ctx context.Context, path string) (messages.Stat, error) {
	s, err := c.sessionFor(ctx, messages.OpExists, path)
	if err != nil {
		return messages.Stat{}, err
	}
	return s.Exists(ctx, path)
}

// Children returns the unsorted names of a node's children, and the node's Stat. See Client.Children.
func (c *Conn) Children(ctx context.Context, path string) ([]string, messages.Stat, error) {
	s, err := c.sessionFor(ctx, messages.OpGetChildren2, path)
	if err != nil {
		return nil, messages.Stat{}, err
	}
	return s.Children(ctx, path)
}

// Create creates a node and returns its path. An ephemeral node belongs to the current session. See Client.Create.
func (c *Conn) Create(ctx context.Context, path string, data []byte, mode Mode) (string, error) {
	s, err := c.sessionFor(ctx, mode.op(false), path)
	if err != nil {
		return "", err
	}
	return s.Create(ctx, path, data, mode)
}

// Set replaces a node's data if the node has the given version; -1 matches any version. See Client.Set.
func (c *Conn) Set(ctx context.Context, path string, data []byte, version int32) (messages.Stat, error) {
	s, err := c.sessionFor(ctx, messages.OpSetData, path)
	if err != nil {
		return messages.Stat{}, err
	}
	return s.Set(ctx, path, data, version)
}

// Delete deletes a node without children if it has the given version; -1 matches any version. See Client.Delete.
func (c *Conn) Delete(ctx context.Context, path string, version int32) error {
	s, err := c.sessionFor(ctx, messages.OpDelete, path)
	if err != nil {
		return err
	}
	return s.Delete(ctx, path, version)
}

// Multi applies all the operations or none. See Client.Multi.
func (c *Conn) Multi(ctx context.Context, ops ...jute.MultiOp) ([]jute.MultiResult, error) {
	s, err := c.sessionFor(ctx, messages.OpMulti, "")
	if err != nil {
		return nil, err
	}
	return s.Multi(ctx, ops...)
}
