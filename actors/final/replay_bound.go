package final

// Replaying an operation takes about three times as long as loading a node from a snapshot. To keep startup time proportional to the
// size of the tree, the log after the newest complete snapshot should have at most one operation for every nodesPerOperation nodes. Half
// of that bound may be used before a snapshot begins, and the rest while it is written. Operations are counted instead of transactions
// because one multi may have thousands of them.
const nodesPerOperation = 4

// replayBound tracks the operations that a restart would have to replay.
type replayBound struct {
	snapCount int64 // a smaller tree gets the bound of 2*snapCount; 0 disables the bound
	earlier   int64 // operations between the last two beginnings of a snapshot
	recent    int64 // operations since the last snapshot began
}

func (b *replayBound) limit(nodes int) int64 {
	return max(int64(nodes)/nodesPerOperation, 2*b.snapCount)
}

// due reports whether a snapshot should begin. distance is the random share of snapCount that keeps members from writing their snapshots
// at the same time.
func (b *replayBound) due(nodes int, distance int64) bool {
	return b.snapCount > 0 && b.recent >= b.limit(nodes)/2*distance/b.snapCount
}

// begin is called when a snapshot begins.
func (b *replayBound) begin() { b.earlier, b.recent = b.recent, 0 }

// behind reports whether the log would exceed the bound at the current speed of a snapshot that has written done of its nodes.
func (b *replayBound) behind(done, nodes int) bool {
	limit := b.limit(nodes)
	allowed := max(min(limit/2, limit-b.earlier), 0)
	return b.snapCount > 0 && b.recent*int64(nodes) > allowed*int64(done)
}
