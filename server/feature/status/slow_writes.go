package status

import (
	"context"
	"encoding/json"
	"io"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/members"
)

// callSlowWrites is the name of the call that runs the admin command slow_writes. Its argument is the command.Operator whom the calling
// member has authorized.
const callSlowWrites = "status-slow-writes"

// SlowWrites returns a member's response to the admin command slow_writes, without the paths that the caller in ctx may not see.
func (c *Collector) SlowWrites(ctx context.Context, id messages.ServerID) (json.RawMessage, error) {
	caller := access.CallerOf(ctx)
	by := words.Operator{Address: caller.Address, IDs: caller.IDs, Role: caller.Role}
	return askMember[json.RawMessage](ctx, c, id, callSlowWrites, by)
}

func (c *Collector) serveSlowWrites(_ context.Context, r *members.Request, response io.Writer) error {
	var by words.Operator
	if err := r.Read(&by); err != nil {
		return err
	}
	text, err := words.AnswerJSON(c.env, by, "slow_writes", nil)
	if err == nil {
		_, err = response.Write(text)
	}
	return err
}
