//go:build full

package commands

import (
	"context"
	"strings"
	"testing"
)

// find returns the command of that name, which must exist.
func find(name string) *Command {
	for _, c := range All() {
		if c.Name == name {
			return c
		}
	}
	panic("no command " + name)
}

// run executes a command line that contains no quotes.
func run(ctx context.Context, env *Env, line string) error {
	words := strings.Fields(line)
	cmd := find(words[0])
	args, err := cmd.Parse(Words(words[1:]))
	if err != nil {
		return err
	}
	env.Output = args.Form(env.Output)
	return cmd.Run(ctx, env, args)
}

// TestCommandsAreDescribed checks that every command has help text.
func TestCommandsAreDescribed(t *testing.T) {
	seen := map[string]bool{}
	for _, c := range All() {
		if seen[c.Name] || c.About == "" || !strings.HasPrefix(c.Example, c.Name) || c.Most < c.Least {
			t.Errorf("%q is there twice, or lacks a description or an example: %+v", c.Name, c)
		}
		seen[c.Name] = true
	}
}

// TestRelativePaths checks that relative paths are resolved against the current node, in any argument position.
func TestRelativePaths(t *testing.T) {
	for line, want := range map[string]string{
		"get x": "/a/b/x", "get -s x/y": "/a/b/x/y", "get /x": "/x", "get .": "/a/b", "get ..": "/a", "get ../../..": "/",
		"get ./c:/d":  "/a/b/c:/d",
		"get prod:/x": "prod:/x", "get 10.0.0.1:2181": "/a/b/10.0.0.1:2181", "create -s job-": "/a/b/job-", "create -s ./": "/a/b/",
		"create -t 5 x data world:anyone:r": "/a/b/x data world:anyone:r", "set -v 3 x ..": "/a/b/x ..", "setquota -n 3 x": "/a/b/x",
		"delquota -n x": "/a/b/x", "removewatches x -d -l": "/a/b/x", "addWatch -m PERSISTENT x": "/a/b/x", "addauth digest x": "digest x",
		"ls": "/a/b", "ls -s": "/a/b", "getEphemerals": "", "getEphemerals x": "/a/b/x", "deleteall x -b 3": "/a/b/x",
		"who ./x": "/a/b/x", "who 0x12": "0x12", "copy x test:/y": "/a/b/x test:/y",
	} {
		words := strings.Fields(line)
		a, err := find(words[0]).ParseAt("/a/b", Words(words[1:]))
		if got := strings.Join(a.rest, " "); err != nil || got != want {
			t.Errorf("%s: %q, want %q (%v)", line, got, want, err)
		}
	}
	for _, line := range []string{"get", "deleteall", "ls x y"} {
		words := strings.Fields(line)
		if _, err := find(words[0]).ParseAt("/a/b", Words(words[1:])); err == nil {
			t.Errorf("%s is accepted", line)
		}
	}
}
