package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/troupekeeper/troupe/cmd/troupe/operate"
)

// zookeeperArguments translates the arguments of ZooKeeper's container images, as in `docker run IMAGE zkServer.sh start-foreground`,
// into troupe arguments. For an unsupported script, the error names the equivalent troupe command.
func zookeeperArguments(args []string) ([]string, error) {
	if len(args) > 0 && isScript(args[0], "docker-entrypoint.sh", "entrypoint.sh") {
		args = args[1:]
	}
	if len(args) == 0 {
		return args, nil
	}
	switch name := filepath.Base(args[0]); {
	case isScript(args[0], "zkServer.sh"):
		return zkServerArguments(args[1:])
	case strings.HasSuffix(args[0], "/zookeeper/run.sh"): // Bitnami's image
		return []string{"serve"}, nil
	case isScript(args[0], "zkCli.sh"):
		return zkCliArguments(args[1:]), nil
	case isScript(args[0], "zkCleanup.sh", "zkTxnLogToolkit.sh", "zkSnapShotToolkit.sh", "zkSnapshotComparer.sh", "zkServer-initialize.sh"):
		return nil, operate.UsageError{Err: fmt.Errorf("%s is not included: `troupe help` lists the equivalent commands, "+
			"such as log and snapshot", name)}
	}
	return args, nil
}

// isScript reports whether command is one of the named scripts, with or without a directory.
func isScript(command string, names ...string) bool {
	for _, name := range names {
		if command == name || strings.HasSuffix(command, "/"+name) {
			return true
		}
	}
	return false
}

// zkServerArguments translates [--config DIR] start-foreground [FILE].
func zkServerArguments(args []string) ([]string, error) {
	dir := ""
	if len(args) > 1 && args[0] == "--config" {
		dir, args = args[1], args[2:]
	}
	if len(args) == 0 {
		args = []string{"start-foreground"}
	}
	serve := []string{"serve"}
	switch args[0] {
	case "start", "start-foreground", "restart":
	case "status":
		return nil, operate.UsageError{Err: errors.New("zkServer.sh status is not supported: use `troupe status`, the four-letter word srvr or " +
			"/commands/srvr")}
	case "version":
		return []string{"version"}, nil
	default:
		return nil, operate.UsageError{Err: fmt.Errorf("zkServer.sh %s is not supported: `troupe serve` starts a server, "+
			"and SIGTERM stops it", args[0])}
	}
	switch {
	case len(args) > 1 && !strings.Contains(args[1], "/") && dir != "":
		serve = append(serve, filepath.Join(dir, args[1]))
	case len(args) > 1:
		serve = append(serve, args[1])
	case dir != "":
		serve = append(serve, filepath.Join(dir, "zoo.cfg"))
	}
	return serve, nil
}

// zkCliArguments adds a second dash to the options before the command, as in -server HOST:PORT ls /.
func zkCliArguments(args []string) []string {
	cli := []string{"cli"}
	for len(args) > 0 && strings.HasPrefix(args[0], "-") {
		option := "-" + strings.TrimPrefix(args[0], "-")
		if len(option) > 2 {
			option = "-" + option
		}
		cli, args = append(cli, option), args[1:]
		if takesValue := option == "--server" || option == "--timeout" || option == "--client-configuration"; takesValue && len(args) > 0 {
			cli, args = append(cli, args[0]), args[1:]
		}
	}
	return append(cli, args...)
}
