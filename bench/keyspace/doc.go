// Package keyspace defines which znodes a run uses, what they contain and how often each is accessed.
//
// A [Keyspace] specifies a root path, the number of keys and the value size, and generates paths and values. A [Distribution] picks
// keys at random.
//
// Each value identifies its key and the write that produced it, and its remaining bytes are derived from that write. A stale, torn or
// misdirected reply can therefore be detected without a table of the latest writes. The package is independent of the wire protocol.
package keyspace
