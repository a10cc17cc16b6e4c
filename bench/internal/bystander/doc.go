// Package bystander measures the CPU time of processes that cannot be part of the server under test, when its process IDs are unknown.
// It also judges whether a run was disturbed.
//
// The result is a lower bound, so that a run is never blamed for the server's own work. A process is left out if it listens on a TCP
// port, as every server, ensemble member and proxy does, or if its sockets cannot be inspected. Kernel threads, which perform the server's
// I/O, and this process are left out too. A process that starts and exits between two samples is missed.
package bystander
