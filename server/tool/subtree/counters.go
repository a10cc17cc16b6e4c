package subtree

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

// keepsCounters reports whether nodes can be created with explicit counters and timestamps. It probes by sending a put request for the
// root, which has no effect because the root exists. The error code shows whether the user may send put requests. ZooKeeper does not
// know the request and closes the connection; knowsPut is false then.
func keepsCounters(ctx context.Context, c *client.Client) (keeps, knowsPut bool, err error) {
	err = c.Send(messages.OpPut, &jute.PutRequest{Path: messages.RootPath}).Wait(ctx)
	switch {
	case errors.Is(err, messages.ErrBadArguments), errors.Is(err, messages.ErrNodeExists):
		return true, true, nil
	case errors.Is(err, messages.ErrUnimplemented):
		return false, false, awaitServer(ctx, c)
	}
	return false, true, ignoreCode(err)
}

// ignoreCode returns nil for an error code from a server, and keeps connection and context errors.
func ignoreCode(err error) error {
	var code messages.ErrCode
	if errors.As(err, &code) {
		return nil
	}
	return err
}

// ErrCounter indicates that a node's next sequential child will get a lower number than it would at the source.
var ErrCounter = errors.New("the next sequential node will get a lower number than at the source")

const (
	// maxRaise is the maximum amount by which a sequence counter is advanced by creating and deleting children.
	maxRaise = 100_000
	// raiseBatch is the number of children that one request creates and deletes.
	raiseBatch = 250
)

// raiseCreates advances a node's count of created children, so that the next sequential child gets a name that was never used. It
// creates and deletes children within one transaction, so they are counted but never visible. This works on every server for any user
// who may create and delete children.
func raiseCreates(ctx context.Context, c *client.Client, path string, by int64) error {
	if by > maxRaise {
		return fmt.Errorf("%w, by %d", ErrCounter, by)
	}
	child := messages.JoinPath(path, "troupe-counter")
	for ; by > 0; by -= raiseBatch {
		var ops []jute.MultiOp
		for range min(by, raiseBatch) {
			ops = append(ops, client.CreateOp(child, nil, client.CreateOptions{}), client.DeleteOp(child, -1))
		}
		if _, err := c.Multi(ctx, ops...); err != nil {
			return fmt.Errorf("%w: %w", ErrCounter, err)
		}
	}
	return nil
}

// putCreates raises a node's count of created children in one request, which only an administrator may send.
func putCreates(ctx context.Context, c *client.Client, path string, count int64) error {
	_, err := c.Put(ctx, jute.PutRequest{Path: path, Mode: jute.PutCreates, Creates: count})
	if err == nil || errors.Is(err, messages.ErrNodeExists) { // the count is already high enough
		return nil
	}
	return fmt.Errorf("%w: %w", ErrCounter, explainExcess(err, path, count))
}

// explainExcess replaces the error code of a put whose count of created children needs 64 bits with the cause and the remedy.
func explainExcess(err error, path string, count int64) error {
	if count <= math.MaxInt32 || !errors.Is(err, messages.ErrBadArguments) {
		return err
	}
	return fmt.Errorf("the server refused the next sequence number %d of %s: numbers above 2^31-1 need keeper.compatible=true on every member",
		count, path)
}
