package commands

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
)

// dataForms is the help text that explains how to pass data to a command.
const dataForms = ". The data may be @FILE, or - for standard input. To store such an argument literally, put -- before it, or quote it " +
	"at the shell's prompt"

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
		return readData(ctx, env.In, "standard input")
	case strings.HasPrefix(word, "@@"):
		word = word[1:]
	case isFile && name != "":
		f, err := os.Open(name)
		if err != nil {
			return nil, fmt.Errorf("%w; to pass the text literally, write @%s", err, word)
		}
		defer f.Close()
		return readData(ctx, f, name)
	}
	return []byte(word), nil
}

// readData reads until EOF or until ctx is done, since the input may be a terminal that never reaches EOF.
func readData(ctx context.Context, in io.Reader, name string) ([]byte, error) {
	type result struct {
		data []byte
		err  error
	}
	read := make(chan result, 1)
	go func() {
		data, err := io.ReadAll(io.LimitReader(in, dataMax+1))
		read <- result{data, err}
	}()
	select {
	case r := <-read:
		if r.err != nil {
			return nil, fmt.Errorf("read %s: %w", name, r.err)
		}
		if len(r.data) > dataMax {
			return nil, fmt.Errorf("%s is larger than %d bytes, which no server accepts", name, dataMax)
		}
		return r.data, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
