package process

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// FromImage translates the arguments of ZooKeeper's container images, as in `docker run IMAGE zkServer.sh start-foreground`,
// into troupe arguments. For an unsupported script, the error names the equivalent troupe command.
func FromImage(args []string) ([]string, error) {
	if len(args) > 0 && isScript(args[0], "docker-entrypoint.sh", "entrypoint.sh") {
		args = args[1:]
	}
	if len(args) > 0 && isScript(args[0], "sh", "bash") {
		return shellArguments(args[1:])
	}
	if len(args) == 0 {
		return args, nil
	}
	switch name := filepath.Base(args[0]); {
	case isScript(args[0], "zkServer.sh"):
		return zkServerArguments(args[1:])
	case strings.HasSuffix(args[0], "/zookeeper/run.sh"), args[0] == "/run.sh": // Bitnami's image
		return []string{"serve"}, nil
	case args[0] == "/etc/confluent/docker/run", args[0] == "/etc/confluent/docker/launch":
		return []string{"serve"}, nil
	case isScript(args[0], "zookeeper-server-start", "zookeeper-server-start.sh"): // Kafka's scripts
		return kafkaStartArguments(name, args[1:])
	case isScript(args[0], "zookeeper-shell", "zookeeper-shell.sh"):
		return append([]string{"cli", "--server"}, args[1:]...), nil
	case isScript(args[0], "zkCli.sh"):
		return zkCliArguments(args[1:]), nil
	case isScript(args[0], "zkCleanup.sh", "zkTxnLogToolkit.sh", "zkSnapShotToolkit.sh", "zkSnapshotComparer.sh", "zkServer-initialize.sh"):
		return nil, fmt.Errorf("%s is not included: `troupe help` lists the equivalent commands, "+
			"such as log and snapshot", name)
	}
	return args, nil
}

// shellArguments translates the arguments of a shell that only runs one of the supported scripts, as in bash -c "exec /run.sh".
func shellArguments(args []string) ([]string, error) {
	if len(args) == 2 && args[0] == "-c" && !strings.ContainsAny(strings.TrimSpace(args[1]), "\n;&|<>()$`'\"\\*?#=") {
		args = strings.Fields(strings.TrimPrefix(strings.TrimSpace(args[1]), "exec "))
	}
	if translated, err := FromImage(args); err != nil || !slices.Equal(translated, args) {
		return translated, err
	}
	return nil, errors.New("cannot run a shell command, because Troupe's image has no shell: use the argument " +
		"serve, and configure the server with environment variables (see `troupe help containers`)")
}

// kafkaStartArguments translates [-daemon] FILE.
func kafkaStartArguments(script string, args []string) ([]string, error) {
	if len(args) > 0 && args[0] == "-daemon" {
		args = args[1:]
	}
	if len(args) != 1 {
		return nil, fmt.Errorf("%s takes one argument, the configuration file", script)
	}
	return []string{"serve", args[0]}, nil
}

// isScript reports whether command is one of the named scripts, with or without a directory.
func isScript(command string, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return command == name || strings.HasSuffix(command, "/"+name) })
}

// zkServerArguments translates [--config DIR] start-foreground [FILE].
func zkServerArguments(args []string) ([]string, error) {
	dir := ""
	if len(args) > 1 && args[0] == "--config" {
		if dir = args[1]; dir == "" {
			return nil, errors.New("the value of --config is empty")
		}
		args = args[2:]
	}
	if len(args) == 0 {
		args = []string{"start-foreground"}
	}
	serve := []string{"serve"}
	switch args[0] {
	case "start", "start-foreground", "restart":
	case "status":
		return nil, errors.New("zkServer.sh status is not supported: use `troupe status`, the four-letter word srvr or " +
			"/commands/srvr")
	case "version":
		return []string{"version"}, nil
	default:
		return nil, fmt.Errorf("zkServer.sh %s is not supported: `troupe serve` starts a server, "+
			"and SIGTERM stops it", args[0])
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
