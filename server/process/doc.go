// Package process has what concerns a server's operating-system process: its command line, its log output and its restart. The command line
// is either that of troupe serve or a start command of ZooKeeper's images. Applications call cmd.Main and do not need this package.
//
// An OutputWriter keeps the order of lines, and never waits for its destination, which may hang, disappear or run out of space. If it drops
// lines, a notice takes their place as soon as the destination accepts writes again.
//
// A restart re-executes the binary that is now at the original path. The process keeps its id, arguments, environment and working
// directory, so a supervisor does not see it exit. Only with TROUPE_EXIT_TO_RESTART=1 does the process exit instead. The caller must close
// its resources first. Before that, Command.Check runs the binary with a variable that makes server.Serve only validate the configuration,
// which works for any main function that reaches Serve. A check must never start a second server, so it does not run a file that lacks the
// variable's name, such as a wrapper script.
package process
