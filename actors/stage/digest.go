package stage

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
)

// DigestQuery asks the commit processor for the digest of the tree after all transactions that it received earlier. The final processor
// sends a Digest to To.
type DigestQuery struct{ To *actor.PID }

// Digest is the tree's ReplicatedDigest at a zxid.
type Digest struct {
	Zxid messages.Zxid
	Sum  uint64
}
