package shell

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
)

// elsewhere maps verbs that users try in the shell to the command that does the job.
var elsewhere = map[string]string{
	"lock":     `run "troupe lock PATH -- COMMAND" outside this shell; "who PATH" shows the holder of a lock`,
	"elect":    `run "troupe lock PATH -- COMMAND" outside this shell; the holder of the lock is the leader`,
	"register": `run "troupe register PATH DATA -- COMMAND" outside this shell`,
	"backup":   `run "troupe backup" outside this shell; export saves one subtree`,
	"txn":      "use multi to apply several operations atomically",
	"put":      "use create or set to store a value",
	"cp":       "use copy to copy a subtree",
	"mv":       "use move to move a subtree",
	"ll":       "use ls -l to list the children with their details",
}

// notFound returns the error for an unknown verb. Suggestions for typos appear only on a terminal, so that scripts get a fixed text.
func (s *Shell) notFound(name string) error {
	advice := formerNames[name]
	if advice == "" && s.opts.Terminal {
		advice = elsewhere[name]
	}
	if near := operate.Nearest(name, s.names()); advice == "" && near != "" && (s.opts.Terminal || strings.EqualFold(near, name)) {
		advice = "did you mean " + near + "?"
	}
	if advice == "" {
		advice = "help lists the commands"
	}
	return fmt.Errorf("Command not found %s - %s", name, advice)
}

// missingNode is the error of a command whose path does not exist, with advice for a user at a terminal.
type missingNode struct {
	error
	advice string
}

// Unwrap returns the command's error.
func (m missingNode) Unwrap() error { return m.error }

// adviseOnPath adds advice to err if the command failed because its path, or the parent of a new node, does not exist.
func (s *Shell) adviseOnPath(ctx context.Context, verb, path string, err error) error {
	var failed *client.Error
	if !s.opts.Terminal || !errors.Is(err, messages.ErrNoNode) || !errors.As(err, &failed) || failed.Path != path {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, completionTimeout)
	defer cancel()
	missing := s.firstMissing(ctx, path)
	if missing == "" || verb == "create" && missing == path {
		return err
	}
	var advice []string
	if verb == "create" {
		advice = append(advice, fmt.Sprintf("the parent %s does not exist; create -p also creates the missing parents", missing))
	}
	if near := s.similarSibling(ctx, missing); near != "" {
		advice = append(advice, "did you mean "+near+strings.TrimPrefix(path, missing)+"?")
	}
	return missingNode{err, strings.Join(advice, "; ")}
}

// firstMissing returns the topmost node on the path that does not exist, or "" if there is none or the server does not reply.
func (s *Shell) firstMissing(ctx context.Context, path string) string {
	at := messages.RootPath
	for name := range strings.SplitSeq(strings.Trim(path, "/"), "/") {
		at = messages.JoinPath(at, name)
		switch _, err := s.client.Exists(ctx, at); {
		case errors.Is(err, messages.ErrNoNode):
			return at
		case err != nil && !errors.Is(err, messages.ErrNoAuth):
			return ""
		}
	}
	return ""
}

// similarSibling returns the path of a sibling with a similar name, or "". It skips parents with many children, whose names are
// expensive to fetch and usually differ only in a number.
func (s *Shell) similarSibling(ctx context.Context, path string) string {
	parent := messages.ParentPath(path)
	if stat, err := s.client.Exists(ctx, parent); err != nil || stat.NumChildren > client.MostPage {
		return ""
	}
	names, err := s.client.ChildNames(ctx, parent)
	if err != nil {
		return ""
	}
	slices.Sort(names)
	if near := operate.Nearest(path[strings.LastIndexByte(path, '/')+1:], names); near != "" {
		return messages.JoinPath(parent, near)
	}
	return ""
}

// hint returns advice on how to resolve err, or "".
func hint(err error) string {
	var missing missingNode
	if errors.As(err, &missing) {
		return text.OneLine(missing.advice)
	}
	return commands.Hint(err)
}
