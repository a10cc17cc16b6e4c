package commands

import (
	"context"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/server/tool/userfile"
)

// dataForms is the help text that explains how to pass data to a command.
const dataForms = ". The value - reads standard input. Put -- before a literal - or @NAME. In the interactive shell, you can " +
	"quote it instead"

// dataMax is the maximum data size in bytes. It is larger than any server accepts in one request.
const dataMax = 64 << 20

// dataIndex is the position of the data among the arguments of create and set.
const dataIndex = 1

// fileOption takes the place of the data argument.
var fileOption = Option{"file", "file", "store this file's contents"}

// reserveData inserts an empty data argument if fileOption replaces it, so that the following arguments keep their positions.
func (a *Arguments) reserveData() {
	if a.hasDataFile() && len(a.rest) >= dataIndex {
		a.rest = slices.Insert(a.rest, dataIndex, "")
		a.exact = slices.Insert(a.exact, dataIndex, true)
	}
}

func (a Arguments) hasDataFile() bool {
	return a.has(fileOption.Name) && slices.Contains(a.cmd.Options, fileOption)
}

// data returns the value that create or set stores. It refuses @NAME, which is text in zkCli but a file in diff and multi, and a context
// elsewhere. The value may come from another person, so it never selects a file.
func (env *Env) data(ctx context.Context, a Arguments) ([]byte, error) {
	word := a.rest[dataIndex]
	switch {
	case a.hasDataFile():
		return env.readData(ctx, a.value(fileOption.Name))
	case !a.exact[dataIndex] && len(word) > 1 && strings.HasPrefix(word, "@"):
		return nil, a.Misuse("%s: the value %.60q is ambiguous: to store a file, write -file FILE in its place; to store the text, put -- "+
			"before it and after all options; to select a context, put it before the command", a.cmd.Name, word)
	}
	return env.textOrInput(ctx, a, dataIndex)
}

// textOrInput returns the argument at index i, or standard input for a "-" that is not quoted and does not follow "--".
func (env *Env) textOrInput(ctx context.Context, a Arguments, i int) ([]byte, error) {
	if a.exact[i] || a.rest[i] != "-" || env.In == nil {
		return []byte(a.rest[i]), nil
	}
	if env.Confirm != nil {
		env.warn("type the value, then press Ctrl-D on a new line")
	}
	return env.readData(ctx, "-")
}

// readData reads a node's value from a file, byte for byte.
func (env *Env) readData(ctx context.Context, name string) ([]byte, error) {
	return userfile.Source{Name: name, Stdin: env.In}.ReadAll(ctx, dataMax)
}
