package client

import (
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/wire"
)

// callOn sends a request that consists of a path and the rest. The tolerated code is no error. Unless check is nil, it receives the record
// of a successful reply.
func (c *Client) callOn(op wire.Op, path string, rest []byte, tolerated int32, timeout time.Duration, check func([]byte) error) error {
	code, answer, err := c.Call(op, timeout, func(b []byte) []byte { return append(wire.AppendString(b, path), rest...) })
	if err == nil && code == wire.CodeOK && check != nil {
		err = check(answer)
	} else if err == nil && code != wire.CodeOK && code != tolerated {
		err = errors.New(wire.Refusal(code, answer))
	}
	if err != nil {
		return fmt.Errorf("%s %s: %w", op, path, err)
	}
	return nil
}

// Mkdir creates a node without data, if it does not exist yet.
func (c *Client) Mkdir(path string, timeout time.Duration) error {
	dataAndACL := append(be.AppendUint32(nil, 0), wire.OpenACL...)
	return c.callOn(wire.OpCreate, path, be.AppendUint32(dataAndACL, 0), wire.CodeNodeExists, timeout, nil)
}

// GetKey reads a key and checks its value.
func (c *Client) GetKey(k keyspace.Keyspace, key uint32, timeout time.Duration) error {
	check := func(answer []byte) error { return wire.CheckData(answer, key, k.ValueBytes) }
	return c.callOn(wire.OpGet, k.Path(key), []byte{0}, wire.CodeOK, timeout, check)
}

// Sync waits until the server has applied all transactions committed before the call.
func (c *Client) Sync(path string, timeout time.Duration) error {
	return c.callOn(wire.OpSync, path, nil, wire.CodeOK, timeout, nil)
}
