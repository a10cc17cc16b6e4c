package commands

import (
	"context"
	"fmt"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

// Contexts gives commands access to ensembles by context name.
type Contexts struct {
	Own connect.Context // the context of the current session
	// Open opens a session in another context, and returns a function that closes the session. Open is nil if only the current context is
	// available.
	Open func(ctx context.Context, name string) (c *client.Client, of connect.Context, end func(), err error)
	// Sure lists the contexts in which the user has confirmed changes in advance.
	Sure []string

	opened []connect.Context
}

// SplitPlace splits a path with an optional context prefix: "prod:/app" is /app in the context prod. Without a prefix, name is "".
func SplitPlace(place string) (name, path string) {
	name, path, found := strings.Cut(place, ":/")
	if !found || name == "" || strings.Contains(name, "/") {
		return "", place
	}
	return name, "/" + path
}

// CheckPath validates a path locally, before it is sent to a server.
func CheckPath(path string) error { return checkPath(path) }

// Open returns a session for the given place, and the node's path in that session. A place is a path with an optional context prefix,
// such as "prod:/app". The returned done function closes any session that Open created.
func (env *Env) Open(ctx context.Context, place string) (c *client.Client, path string, done func(), err error) {
	name, path := SplitPlace(place)
	if err := checkPath(path); err != nil {
		return nil, "", nil, err
	}
	if name == "" {
		return env.Client, path, func() {}, nil
	}
	if env.Contexts.Open == nil {
		return nil, "", nil, fmt.Errorf("%s: contexts are not available here", place)
	}
	c, of, done, err := env.Contexts.Open(ctx, name)
	if err != nil {
		return nil, "", nil, fmt.Errorf("%s: %w", name, err)
	}
	env.Contexts.opened = append(env.Contexts.opened, of)
	return c, path, done, nil
}

// Change describes a change that a command is about to make.
type Change struct {
	Place     string // one affected node, in the form that Env.Open accepts; a node in another context must have been opened first
	Doing     string // such as "delete 120 nodes at and below /app"
	Nodes     int    // the number of nodes to delete or change
	Deletes   bool   // at least one node is deleted
	Recursive bool   // existing nodes at and below Place are changed
	Forced    bool   // the user passed -f; a protected context still prompts
}

// Consent asks for confirmation if a change needs it. If it returns an error, the caller must not change anything. In a protected
// context, deleting any node or changing several nodes requires the context's name: the user types it, or a script passes it with
// --confirm. In other contexts, an interactive user is asked before more than manyNodes nodes are changed. A deletion or a
// recursive change at the root always needs a confirmation or -f, because an unset variable turns "/$APP" into that path.
func (env *Env) Consent(c Change) error {
	name, path := SplitPlace(c.Place)
	atRoot := (c.Deletes || c.Recursive) && path == messages.RootPath
	if atRoot && !c.Forced && env.Confirm == nil {
		return fmt.Errorf("Refusing to %s without a terminal: check the path, or pass -f if you mean the root", c.Doing)
	}
	of := env.Contexts.Own
	if name != "" {
		of = env.Contexts.find(name)
	}
	if of.Protected && (c.Deletes || c.Nodes > 1) {
		return of.Consent(capital(c.Doing)+"?", env.Contexts.Sure, env.Answer)
	}
	if (c.Nodes <= manyNodes && !atRoot) || c.Forced || env.Confirm == nil || env.Confirm(capital(c.Doing)+"? (y/N) ") {
		return nil
	}
	return connect.ErrUnchanged
}

// insist returns an error unless the user accepts a harm, with -f or at a prompt. A dry run never prompts.
func (env *Env) insist(a Arguments, harm error) error {
	switch {
	case a.has("f"):
		env.warn(harm.Error())
	case env.Confirm == nil || a.has("dry-run"):
		return fmt.Errorf("Nothing was changed: %w. Pass -f to continue anyway", harm)
	case !env.Confirm(harm.Error() + ". Continue anyway? (y/N) "):
		return connect.ErrUnchanged
	}
	return nil
}

// find returns a context that was opened earlier. An unknown context is treated as protected.
func (c *Contexts) find(name string) connect.Context {
	for _, of := range c.opened {
		if of.Name == name {
			return of
		}
	}
	return connect.Context{Name: name, Protected: true}
}
