// Package orphan stops the servers that a command has started, and can remove their data, if that command is killed or crashes.
//
// Each server has a guard: a shell that reads from a pipe whose other end only the command holds. The kernel closes that end however
// the command dies. Linux's parent-death signal cannot replace the guard. macOS lacks it, a paused server cannot handle SIGTERM, the
// children of a wrapper script do not inherit it, and a Go program loses it if it re-executes itself on another thread than its first,
// as a server may during a rolling restart. It is used in addition, because the guard starts only after the server, and may be killed too.
package orphan
