// Package lock implements `troupe lock` and `troupe register`, which run another command while they hold a lock or keep a node.
//
// The recipes do the coordination, and a [Job] runs the command and stops it before a lease runs out. Standard output belongs to the
// command. Standard error receives only errors, unless it is a terminal, because cron mails any output.
//
// On Unix there are three parties, each in a process group of its own:
//
//	troupe → watchdog → command
//
// Troupe talks to the servers, receives signals and controls the terminal. The watchdog is a second process of the same binary. It starts
// the command, so the command never runs unguarded, and it knows the lease's deadline, which troupe keeps extending over a socket.
//
//   - If the deadline comes close, the watchdog sends SIGTERM to the job's processes, and SIGKILL by the deadline. It needs no help from
//     troupe for that, so it makes no difference whether troupe is cut off from the servers or stopped.
//   - If troupe dies, the socket closes, and the watchdog stops them in the same way.
//   - If the watchdog dies, troupe kills them.
//
// The job's processes are the command and all its descendants, in any process group or session. On Linux the watchdog is a child
// subreaper, so every descendant stays below it, and the job has ended exactly when it has no child. /proc is needed only to address
// signals. Troupe is a subreaper too, and inherits the processes if the watchdog dies. macOS has no subreapers, so the watchdog polls the
// process table and remembers the descendants that it has seen. It misses one that leaves the group and loses its parent between two
// checks, which are 200 ms apart. Other systems, and Linux without /proc, can stop only the command's group. If troupe and the watchdog are
// killed together, Linux kills the command but not its descendants, and macOS kills neither. If only the watchdog is killed, descendants
// in other groups can survive on macOS, and on Linux if troupe has inherited children, as in `helper & exec troupe lock …`.
//
// Signals go to the command's group. A shell runs its traps only after the current step, so a step that they should interrupt needs
// `timeout --foreground`, which stays in that group.
//
// On Windows the command runs in a job object, which the system terminates when troupe dies. There is no watchdog. Signals are not
// forwarded, so --drain cannot delay Ctrl-C. A batch file runs through cmd.exe, which interprets its arguments.
package lock
