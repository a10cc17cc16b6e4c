package client

import (
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/wire"
)

// Mkdir creates a node without data, if it does not exist yet.
func (c *Client) Mkdir(path string, timeout time.Duration) error {
	code, _, err := c.Call(wire.OpCreate, timeout, func(b []byte) []byte {
		b = be.AppendUint32(wire.AppendString(b, path), 0)
		return be.AppendUint32(append(b, wire.OpenACL...), 0)
	})
	if err == nil && code != wire.CodeOK && code != wire.CodeNodeExists {
		err = errors.New(wire.CodeName(code))
	}
	if err != nil {
		return fmt.Errorf("create %s: %w", path, err)
	}
	return nil
}

// Rmdir deletes a node, if it exists and has no children.
func (c *Client) Rmdir(path string, timeout time.Duration) error {
	code, _, err := c.Call(wire.OpDelete, timeout, func(b []byte) []byte {
		return be.AppendUint32(wire.AppendString(b, path), ^uint32(0))
	})
	if err == nil && code != wire.CodeOK && code != wire.CodeNoNode {
		err = errors.New(wire.CodeName(code))
	}
	if err != nil {
		return fmt.Errorf("delete %s: %w", path, err)
	}
	return nil
}

// children returns the names of a node's children. It returns none if the node does not exist.
func (c *Client) children(path string, timeout time.Duration) ([]string, error) {
	code, answer, err := c.Call(wire.OpChildren, timeout, func(b []byte) []byte { return append(wire.AppendString(b, path), 0) })
	switch {
	case err == nil && code == wire.CodeNoNode:
		return nil, nil
	case err == nil && code != wire.CodeOK:
		err = errors.New(wire.CodeName(code))
	}
	var names []string
	if err == nil {
		names, err = wire.ParseNames(answer)
	}
	if err != nil {
		return nil, fmt.Errorf("list %s: %w", path, err)
	}
	return names, nil
}

// RemoveTree deletes a node and all its descendants, if it exists.
func (c *Client) RemoveTree(path string, timeout time.Duration) error {
	names, err := c.children(path, timeout)
	if err != nil {
		return err
	}
	for _, name := range names {
		if err := c.RemoveTree(path+"/"+name, timeout); err != nil {
			return err
		}
	}
	return c.Rmdir(path, timeout)
}

// GetKey reads a key and checks its value.
func (c *Client) GetKey(k keyspace.Keyspace, key uint32, timeout time.Duration) error {
	code, answer, err := c.Call(wire.OpGet, timeout, func(b []byte) []byte {
		return append(wire.AppendString(b, k.Path(key)), 0)
	})
	if err == nil && code != wire.CodeOK {
		err = errors.New(wire.CodeName(code))
	}
	if err == nil {
		err = wire.CheckData(answer, key, k.ValueBytes)
	}
	if err != nil {
		return fmt.Errorf("get %s: %w", k.Path(key), err)
	}
	return nil
}

// Sync waits until the server has applied all transactions committed before the call.
func (c *Client) Sync(path string, timeout time.Duration) error {
	code, _, err := c.Call(wire.OpSync, timeout, func(b []byte) []byte { return wire.AppendString(b, path) })
	if err == nil && code != wire.CodeOK {
		err = errors.New(wire.CodeName(code))
	}
	if err != nil {
		return fmt.Errorf("sync %s: %w", path, err)
	}
	return nil
}
