package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
)

func multiCommand() *Command {
	return &Command{
		Name: "multi", Usage: "@file|operation...", Least: 1, Most: math.MaxInt,
		About: "applies several operations atomically: either all succeed or nothing changes. An operation is create, set, delete or " +
			"\"check [-v version] path\". Pass each as one quoted argument, or one per line in @FILE or, with -, on standard input",
		Example: `multi "check -v 3 /config" "set /config/a 1" "delete /config/b"`,
		Options: []Option{forceOption},
		Run:     runMulti,
	}
}

// operationJSON is one operation of a multi. After a sequential create, the path includes the sequence number.
type operationJSON struct {
	Operation string `json:"operation"`
	Path      string `json:"path"`
}

type multiJSON struct {
	Operations []operationJSON `json:"operations"`
}

func runMulti(ctx context.Context, env *Env, a Arguments) error {
	ops, list, err := env.readOperations(ctx, a)
	if err != nil {
		return err
	}
	change := Change{Doing: "apply " + text.Plural(len(ops), "operation"), Forced: a.has("f")}
	for _, op := range ops {
		if change.Deletes = change.Deletes || op.Op == messages.OpDelete; op.Op != messages.OpCheck {
			change.Nodes++
		}
	}
	if err := env.Consent(change); err != nil {
		return err
	}
	results, err := env.Client.Multi(ctx, ops...)
	if i := slices.IndexFunc(results, func(r jute.MultiResult) bool { return r.Err != messages.ErrOK }); err != nil && i >= 0 {
		return fmt.Errorf("%w\noperation %d of %d (%s) failed, so nothing was changed", &explained{err}, i+1, len(ops), list[i].Operation)
	}
	if err != nil {
		return err
	}
	for i := range min(len(results), len(list)) {
		list[i].Path = cmp.Or(results[i].Path, list[i].Path)
	}
	return env.Show(multiJSON{list}, func() {
		for _, op := range list {
			if op.Operation == "create" {
				env.printCreated(op.Path)
			}
		}
	})
}

// readOperations parses all operations of a multi before any is sent.
func (env *Env) readOperations(ctx context.Context, a Arguments) (ops []jute.MultiOp, list []operationJSON, err error) {
	if env.Split == nil {
		return nil, nil, errors.New("multi is not available here")
	}
	inner := *env
	inner.In = nil // as in a script, the value - is literal
	for i := range a.rest {
		text, err := env.operationText(ctx, a, i)
		if err != nil {
			return nil, nil, err
		}
		lines, err := env.Split(string(text))
		if err != nil {
			return nil, nil, fmt.Errorf("multi: %w; nothing was changed", err)
		}
		for _, words := range lines {
			op, path, err := inner.operation(ctx, a.dir, words)
			if err != nil {
				return nil, nil, fmt.Errorf("%w\noperation %d is invalid, so nothing was changed", &explained{err}, len(ops)+1)
			}
			ops, list = append(ops, op), append(list, operationJSON{words[0].Text, path})
		}
	}
	if len(ops) == 0 {
		return nil, nil, a.Misuse("multi: the input contains no operations")
	}
	return ops, list, nil
}

// operationText returns the operations in the argument at index i, which may be @FILE or "-".
func (env *Env) operationText(ctx context.Context, a Arguments, i int) ([]byte, error) {
	if name, isFile := strings.CutPrefix(a.rest[i], "@"); isFile && name != "" && !a.exact[i] {
		return env.readData(ctx, name)
	}
	return env.textOrInput(ctx, a, i)
}

// operations returns the syntax of the operations: that of the commands, without the options that need further requests.
func operations() []*Command {
	version := Option{"v", "version", ""}
	create := createCommand()
	create.Options = slices.DeleteFunc(create.Options, func(o Option) bool { return o.Name == "p" })
	return []*Command{
		create,
		{Name: "set", Usage: "[-v version] [-b] path data", Least: 2, Most: 2, Options: []Option{version, {"b", "", ""}, fileOption}},
		{Name: "delete", Usage: "[-v version] path", Least: 1, Most: 1, Options: []Option{version}},
		{Name: "check", Usage: "[-v version] path", Least: 1, Most: 1, Options: []Option{version}},
	}
}

// operation converts the words of one operation. Relative paths are resolved against dir, unless dir is empty.
func (env *Env) operation(ctx context.Context, dir string, words []Word) (op jute.MultiOp, path string, err error) {
	known := operations()
	i := slices.IndexFunc(known, func(c *Command) bool { return c.Name == words[0].Text })
	if i < 0 {
		return op, "", fmt.Errorf("multi: %q is not an operation: expected create, set, delete or check", words[0].Text)
	}
	a, err := known[i].Parse(words[1:])
	if err != nil {
		return op, "", err
	}
	if name, _ := SplitPlace(a.rest[0]); dir != "" && name == "" {
		a.rest[0] = AbsolutePath(dir, a.rest[0])
	}
	path = a.rest[0]
	if a.cmd.Name == "create" {
		data, options, err := env.readCreate(ctx, a)
		return client.CreateOp(path, data, options), path, err
	}
	if err := checkPath(path); err != nil {
		return op, "", err
	}
	version, err := a.version()
	switch {
	case err != nil:
		return op, "", err
	case a.cmd.Name == "delete":
		return client.DeleteOp(path, version), path, nil
	case a.cmd.Name == "check":
		return client.CheckOp(path, version), path, nil
	}
	data, err := env.readSetData(ctx, a)
	return client.SetOp(path, data, version), path, err
}
