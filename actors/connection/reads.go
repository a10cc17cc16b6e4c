package connection

// answerReads answers the reads at the start of the queue directly from the tree, provided that the client has no other request
// outstanding. Any remaining requests must go through the pipeline. While memory for replies is scarce, it answers only a few.
func (a *connActor) answerReads(scarce bool) {
	if a.links.Reads == nil || a.upToDate == nil || a.core.outstanding > 0 || a.socket.out.state != writeIdle || a.backedUp() {
		return
	}
	items, most := a.core.batch.Items, 2*decodeTurn
	if scarce {
		most = fewRequests
	}
	n, out := a.links.Reads.Answer(items[:min(len(items), most)], a.upToDate)
	if n == 0 {
		return
	}
	if a.core.observer != nil {
		a.observeStep(a.core.batch.Items[:n], a.core.batch.Items[0].Received+out.Oldest) // the latency until Answer began
	}
	a.core.takeDirect(n)
	a.countRequests(int64(n))
	a.rt.CountReads(n)
	a.output(&out)
}
