// Package record is the proxy behind `troupe bench record`.
//
// Invariants:
//
//   - Bytes are forwarded as they arrive, unchanged, whether or not they can be decoded.
//   - A goroutine that forwards never waits for the file or the terminal. Entries go through a bounded queue, and are dropped and counted
//     when it is full.
package record
