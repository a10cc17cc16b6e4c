package proposal

import "github.com/troupekeeper/troupe/actors/stage"

// `delay` decides how long a batch waits for more transactions to share its fsync. Transactions that arrived during the previous
// fsync are always part of the batch.
type delay struct{ o stage.FlushOptions }

// full reports whether a batch must be synced immediately, without first handling the remaining messages in the mailbox.
func (d delay) full(batch int, sinceLast func() int64) bool {
	return (d.o.Batch > 0 && batch >= d.o.Batch) || (d.o.Delay > 0 && sinceLast() >= d.o.Delay.Microseconds())
}

// wait returns how many microseconds a batch should wait if nothing else arrives. sinceLast returns the time since the last fsync.
func (d delay) wait(batch int, sinceLast func() int64) int64 {
	if d.o.Delay <= 0 || batch == 0 || d.full(batch, sinceLast) {
		return 0
	}
	return min(d.o.Idle.Microseconds(), d.o.Delay.Microseconds()-sinceLast())
}
