package commands

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

// runFunc is the type of Command.Run.
type runFunc = func(ctx context.Context, env *Env, a Arguments) error

// eachMatch makes a reading command accept * in its path on a terminal. The command runs once for each matching node. A quoted path,
// and a pattern without matches, are taken literally. Commands that change nodes must not use it.
func eachMatch(run runFunc) runFunc {
	return func(ctx context.Context, env *Env, a Arguments) error {
		pattern := a.rest[0]
		if !env.Terminal || a.exact[0] || !strings.Contains(pattern, "*") || !messages.ValidPath(pattern) {
			return run(ctx, env, a)
		}
		paths, err := env.expand(ctx, pattern)
		if err != nil {
			return err
		}
		if len(paths) == 0 || len(paths) == 1 && paths[0] == pattern {
			return run(ctx, env, a)
		}
		var result error
		for _, path := range paths {
			if env.Pager != nil && env.Output.ForPeople() && a.cmd.Name != "find" && a.cmd.Name != "tree" { // those two print the path
				env.printf("%s:\n", text.OneLine(path))
			}
			a.rest = []string{path}
			switch err := run(ctx, env, a); {
			case errors.Is(err, messages.ErrNoAuth), errors.Is(err, messages.ErrNoNode):
				env.warn(Explain(err))
				result = Status(1)
			case err != nil:
				return err
			}
		}
		return result
	}
}

// expand returns the existing nodes that match a pattern, ordered by name at each level.
func (env *Env) expand(ctx context.Context, pattern string) ([]string, error) {
	paths := []string{messages.RootPath}
	for name := range strings.SplitSeq(pattern[1:], "/") {
		var below []string
		for _, parent := range paths {
			found, err := env.matchingChildren(ctx, parent, name)
			if err != nil {
				return nil, err
			}
			below = append(below, found...)
		}
		paths = below
	}
	return paths, nil
}

// matchingChildren returns the path of the child with exactly that name or, if there is none, of the children that match the name.
func (env *Env) matchingChildren(ctx context.Context, parent, name string) ([]string, error) {
	literal := messages.JoinPath(parent, name)
	switch _, err := env.Client.Exists(ctx, literal); {
	case err == nil, errors.Is(err, messages.ErrNoAuth):
		return []string{literal}, nil
	case !errors.Is(err, messages.ErrNoNode):
		return nil, err
	case !strings.Contains(name, "*"):
		return nil, nil
	}
	matcher, err := regexp.Compile("^" + strings.ReplaceAll(regexp.QuoteMeta(name), `\*`, ".*") + "$")
	if err != nil {
		return nil, err
	}
	names, err := env.Client.ChildNames(ctx, parent)
	if errors.Is(err, messages.ErrNoAuth) {
		env.warn(Explain(err))
	} else if err != nil && !errors.Is(err, messages.ErrNoNode) {
		return nil, err
	}
	slices.Sort(names)
	var found []string
	for _, child := range names {
		if matcher.MatchString(child) {
			found = append(found, messages.JoinPath(parent, child))
		}
	}
	return found, nil
}
