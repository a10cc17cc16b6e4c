package status

import (
	"context"
	"encoding/json"
	"io"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/members"
)

// callSlowWrites is the name of the call that runs the admin command slow_writes. Its argument is the access.Caller that the calling
// member has authorized.
const callSlowWrites = "status-slow-writes"

// SlowWrites returns a member's response to the admin command slow_writes, without the paths that the caller in ctx may not see.
func (c *Collector) SlowWrites(ctx context.Context, id messages.ServerID) (json.RawMessage, error) {
	return askMember[json.RawMessage](ctx, c, id, callSlowWrites, access.CallerOf(ctx))
}

func (c *Collector) serveSlowWrites(_ context.Context, r *members.Request, response io.Writer) error {
	var by access.Caller
	if err := r.Read(&by); err != nil {
		return err
	}
	text, err := c.from.SlowWrites(by)
	if err == nil {
		_, err = response.Write(text)
	}
	return err
}
