package commands

import (
	"context"

	"github.com/troupekeeper/troupe/messages"
)

func addWatchCommand() *Command {
	return &Command{
		Name: "addWatch",
		Usage: "[-m mode] path # optional mode is one of [PERSISTENT, PERSISTENT_RECURSIVE] - " +
			"default is PERSISTENT_RECURSIVE", Least: 1, Most: 1,
		About: "sets a persistent watch that reports every change until you run removewatches. When run as a single command (troupe cli " +
			"addWatch /config), it prints changes until Ctrl-C",
		Example: "addWatch -m PERSISTENT /config/limits",
		Options: []Option{{"m", "mode", "PERSISTENT watches the node and its list of children; PERSISTENT_RECURSIVE also watches all " +
			"descendants"}},
		Stays: true,
		Run:   runAddWatch,
	}
}

func runAddWatch(ctx context.Context, env *Env, a Arguments) error {
	mode := messages.WatchPersistentRecursive
	switch a.value("m") {
	case "", "PERSISTENT_RECURSIVE":
	case "PERSISTENT":
		mode = messages.WatchPersistent
	default:
		return a.Misuse("-m %s is not a watch mode", a.value("m"))
	}
	if err := checkPath(a.rest[0]); err != nil {
		return err
	}
	return env.Client.AddWatch(ctx, a.rest[0], mode)
}

func removeWatchesCommand() *Command {
	return &Command{
		Name: "removewatches", Usage: "path [-c|-d|-a] [-l]", Least: 1, Most: 1,
		About:   "removes this session's watches from a node",
		Example: "removewatches /config/limits -d",
		Options: []Option{
			{"c", "", "remove child watches"}, {"d", "", "remove data watches"}, {"a", "", "remove all watches (default)"},
			{"l", "", "remove them locally even if the server is unreachable"},
		},
		Run: onValidPath(runRemoveWatches),
	}
}

func runRemoveWatches(ctx context.Context, env *Env, a Arguments) error {
	what := messages.WatcherAny
	switch {
	case a.has("c"):
		what = messages.WatcherChildren
	case a.has("d"):
		what = messages.WatcherData
	}
	if err := env.Client.RemoveWatches(ctx, a.rest[0], what, a.has("l")); err != nil {
		return err
	}
	return env.Done(pathJSON{Path: a.rest[0]})
}
