package commands

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/troupekeeper/troupe/server/userfile"
)

// dataForms is the help text that explains how to pass data to a command.
const dataForms = ". The data may be @FILE, or - for standard input. To store a literal - or a value that starts with @, put -- " +
	"before it. In the interactive shell, you can quote it instead"

// dataMax is the maximum data size in bytes. It is larger than any server accepts in one request.
const dataMax = 64 << 20

// data returns the data argument at index i. "@FILE" reads a file, "-" reads standard input, and a leading "@@" stands for a literal
// "@". Words that were quoted or that follow "--" are taken literally.
func (env *Env) data(ctx context.Context, a Arguments, i int) ([]byte, error) {
	word := a.rest[i]
	name, isFile := strings.CutPrefix(word, "@")
	switch {
	case a.exact[i]:
	case word == "-" && env.In != nil:
		if env.Confirm != nil {
			env.warn("type the value, then press Ctrl-D on a new line")
		}
		return env.readData(ctx, word)
	case strings.HasPrefix(word, "@@"):
		word = word[1:]
	case isFile && name != "":
		data, err := env.readData(ctx, name)
		if errors.As(err, new(*fs.PathError)) {
			err = fmt.Errorf("%w; to pass the text literally, write @%s; to select a context, put it before the command", err, word)
		}
		return data, err
	}
	return []byte(word), nil
}

// readData reads a node's value from a file, byte for byte.
func (env *Env) readData(ctx context.Context, name string) ([]byte, error) {
	return userfile.Source{Name: name, Stdin: env.In}.ReadAll(ctx, dataMax)
}
