package connection

import "github.com/troupekeeper/troupe/messages"

// answerReads answers the reads at the start of a batch directly from the tree, provided that the client has no other request
// outstanding. It reports whether the whole batch was answered. Any remaining requests must go through the pipeline.
func (a *connActor) answerReads(batch *messages.Requests) (all bool) {
	waits := a.core.outstanding > int64(len(batch.Items))
	if a.links.Reads == nil || a.upToDate == nil || waits || a.socket.out.state != writeIdle {
		return false
	}
	n, out := a.links.Reads.Answer(batch.Items, a.upToDate)
	if n == 0 {
		return false
	}
	a.rt.CountReads(n)
	a.output(&out)
	return batch.Skip(n)
}
