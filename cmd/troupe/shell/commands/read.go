package commands

import (
	"cmp"
	"context"
	"encoding/base64"
)

func getCommand() *Command {
	return &Command{
		Name: "get", Usage: "[-s] [-w] [-b] [-x] [--raw] path", Least: 1, Most: 1,
		About:   "prints a node's data, or null if it has none",
		Example: "get -s /config/limits",
		Options: []Option{
			{"s", "", "also print the Stat"}, {"w", "", "set a watch for the node's next change"},
			{"b", "", "print the data as base64"}, {"x", "", "print the data as a hex dump"},
			{"raw", "", "print only the raw bytes, without null or a trailing newline"},
		},
		Run: runGet,
	}
}

func runGet(ctx context.Context, env *Env, a Arguments) error {
	path := a.rest[0]
	if err := checkPath(path); err != nil {
		return err
	}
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
		default:
			env.printf("%s\n", formatData(data))
		}
		if a.has("s") {
			printStat(env.Out, stat)
		}
	})
}

func statCommand() *Command {
	return &Command{
		Name: "stat", Usage: "[-w] path", Least: 1, Most: 1,
		About:   "prints a node's versions, times and sizes",
		Example: "stat /config/limits",
		Options: []Option{{"w", "", "set a watch on the node, even if it does not exist"}},
		Run:     runStat,
	}
}

func runStat(ctx context.Context, env *Env, a Arguments) error {
	path := a.rest[0]
	if err := checkPath(path); err != nil {
		return err
	}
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
		Run: func(ctx context.Context, env *Env, a Arguments) error {
			if err := checkPath(a.rest[0]); err != nil {
				return err
			}
			if err := env.Client.Sync(ctx, a.rest[0]); err != nil {
				return err
			}
			return env.Show(pathJSON{Path: a.rest[0]}, func() { env.printf("Sync is OK\n") })
		},
	}
}
