package stage

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
)

// DigestQuery asks for the digest of the tree after all transactions that the commit processor received before this query. The final
// stage sends the resulting Digest to the address in the To field.
type DigestQuery struct{ To *actor.PID }

// Digest is the tree's ReplicatedDigest at a zxid.
type Digest struct {
	Zxid messages.Zxid
	Sum  uint64
}
