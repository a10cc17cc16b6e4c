// Package keeperwire translates between ZooKeeper's frames and the stream formats that ClickHouse requests with the handshake versions
// 10 to 12: compression, 64-bit xids and a tracing context after each request. The rest of the server sees only plain frames.
//
// It reads LZ4, ZSTD and uncompressed blocks, and writes LZ4. The rest of the server sees the low 31 bits of an xid. A tracing context may
// have 16 KiB, and is discarded.
//
// The package does no I/O. Input may be cut anywhere, and no size that a client announces is allocated before it has been checked.
package keeperwire
