// Package keeperwire translates between ZooKeeper's frames and the stream formats that ClickHouse requests with the handshake versions
// 10 to 12: compression, 64-bit xids and a tracing context after each request. The rest of the server sees only plain frames.
//
// The package does no I/O. Input may be cut anywhere, and no size that a client announces is allocated before it has been checked.
package keeperwire
