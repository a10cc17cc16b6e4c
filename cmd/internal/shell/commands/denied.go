package commands

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
)

// Denied explains a permission error: which permission the operation needs, and the session's identities. It returns "" for other
// errors.
func Denied(ctx context.Context, c *client.Client, err error) string {
	var failed *client.Error
	if !errors.Is(err, messages.ErrNoAuth) || !errors.As(err, &failed) || byStage(err) {
		return ""
	}
	right, path := neededRight(failed.Op, failed.Path)
	if right == "" {
		return ""
	}
	s := fmt.Sprintf("this requires the %s permission on %s", right, path)
	if c == nil {
		return s
	}
	identities, err := c.WhoAmI(ctx)
	if err != nil || len(identities) == 0 {
		return s
	}
	names := make([]string, len(identities))
	for i, id := range identities {
		names[i] = id.Scheme + ":" + text.OneLine(id.ID)
	}
	return s + "; this session is authenticated as " + strings.Join(names, ", ")
}

// neededRight returns the letter and name of the permission that an operation needs, and the node whose ACL must grant it.
func neededRight(op messages.OpCode, path string) (right, node string) {
	switch op.Base() {
	case messages.OpCreate:
		return "c (create)", messages.ParentPath(path)
	case messages.OpDelete:
		return "d (delete)", messages.ParentPath(path)
	case messages.OpSetData:
		return "w (write)", path
	case messages.OpSetACL:
		return "a (admin)", path
	case messages.OpGetACL:
		return "r (read) or a (admin)", path
	case messages.OpReconfig:
		return "w (write)", messages.ConfigPath
	case messages.OpGetData, messages.OpGetChildren, messages.OpExists, messages.OpGetAllChildrenNumber,
		messages.OpChildrenPage, messages.OpWalk:
		return "r (read)", path
	}
	return "", ""
}
