// Package peeruser asks the operating system which user owns the other end of a local TCP connection.
//
// The result grants access, so every doubt is an error. In particular, the socket must still be open in a process: the kernel reports
// closed sockets as belonging to root.
package peeruser
