package commands

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
)

func getCommand() *Command {
	return &Command{
		Name: "get", Usage: "[-s] [-w] [-b] [-x] [--raw] path", Least: 1, Most: 1,
		About:   "prints a node's data, or null if it has none. On a terminal, JSON is indented",
		Example: "get -s /config/limits",
		Options: []Option{
			{"s", "", "also print the Stat"}, {"w", "", "set a watch for the node's next change"},
			{"b", "", "print the data as base64"}, {"x", "", "print the data as a hex dump"},
			{"raw", "", "print only the raw bytes, without null or a trailing newline"},
		},
		Run: eachMatch(onValidPath(runGet)),
	}
}

func runGet(ctx context.Context, env *Env, a Arguments) error {
	path := a.rest[0]
	if a.has("raw") && (!env.Output.ForPeople() || a.has("s") || a.has("b") || a.has("x")) {
		return a.Misuse("--raw prints only the data and cannot be combined with -s, -b, -x or -o %s", cmp.Or(env.Output, JSON))
	}
	read := env.Client.Get
	if a.has("w") {
		read = env.Client.GetW
	}
	data, stat, err := read(ctx, path)
	if err != nil {
		return err
	}
	return env.Show(newDataJSON(path, data, stat), func() {
		switch {
		case a.has("raw"):
			env.printf("%s", data)
		case a.has("b") && data != nil:
			env.printf("%s\n", base64.StdEncoding.EncodeToString(data))
		case a.has("x") && data != nil:
			env.printf("%s", formatHex(data))
		case env.readable():
			env.printf("%s\n", formatData(indentJSON(data)))
		default:
			env.printf("%s\n", formatData(data))
		}
		if a.has("s") {
			printStat(env.Out, stat)
		}
	})
}

// indentJSON indents a JSON object or array that is stored on one line. It returns any other data unchanged.
func indentJSON(data []byte) []byte {
	text := bytes.TrimSpace(data)
	if len(text) == 0 || text[0] != '{' && text[0] != '[' || bytes.ContainsRune(text, '\n') {
		return data
	}
	var indented bytes.Buffer
	if json.Indent(&indented, text, "", "  ") != nil {
		return data
	}
	return indented.Bytes()
}

func statCommand() *Command {
	return &Command{
		Name: "stat", Usage: "[-w] path", Least: 1, Most: 1,
		About:   "prints a node's versions, times and sizes",
		Example: "stat /config/limits",
		Options: []Option{{"w", "", "set a watch on the node, even if it does not exist"}},
		Run:     eachMatch(onValidPath(runStat)),
	}
}

func runStat(ctx context.Context, env *Env, a Arguments) error {
	path := a.rest[0]
	read := env.Client.Exists
	if a.has("w") {
		read = env.Client.ExistsW
	}
	stat, err := read(ctx, path)
	if err != nil {
		return err
	}
	return env.showChanged(path, stat, true)
}

func syncCommand() *Command {
	return &Command{
		Name: "sync", Usage: "path", Least: 1, Most: 1,
		About:   "waits until this server has applied all earlier writes",
		Example: "sync /",
		Run: onValidPath(func(ctx context.Context, env *Env, a Arguments) error {
			if err := env.Client.Sync(ctx, a.rest[0]); err != nil {
				return err
			}
			return env.Show(pathJSON{Path: a.rest[0]}, func() { env.printf("Sync is OK\n") })
		}),
	}
}
