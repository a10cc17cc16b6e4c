// Package timeline records when writes pass each pipeline stage, to provide a latency breakdown (a Way) of a write.
//
// Each stage records one note per batch: the batch's last zxid and the time. The final stage identifies the slowest write of each batch
// that it applies, and the connection reports when the reply to that write reaches the socket. From these notes the package derives a
// summary of each phase, the slowest recent writes, and the breakdown of any recent transaction.
//
// Each stage writes to its own ring buffer and never blocks, and memory is bounded. The phases of a breakdown are never negative and
// add up to the total. If a later stage did not have to wait for an earlier one (a quorum may have a write before this server's disk
// does), the earlier phase ends at that point.
package timeline
