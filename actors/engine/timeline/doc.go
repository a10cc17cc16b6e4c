// Package timeline records when writes pass each pipeline stage, to provide the latency breakdown of a write (type Way).
//
// Each stage records one note per batch, consisting of the batch's last zxid and the time. The final stage identifies the slowest write
// of each batch that it applies, and the connection reports when the reply to that write reaches the socket. From these notes the
// package derives a summary of each phase, the slowest recent writes, and the breakdown of any recent transaction.
//
// Each stage writes to its own ring buffer and never blocks, and memory is bounded. The phases of a breakdown are never negative and
// add up to the total. A later stage may finish before an earlier one: for example, a quorum may have logged a write before this server
// has. In that case the earlier phase is cut off at the time when the later stage finished.
package timeline
