package messages

import "math"

// SplitCreates divides a node's count of created children, which is also its next sequence number, into the two fields that records use
// for it. The first stops at 2³¹-1, as ZooKeeper's count does, and the second holds the amount above that. The count is their sum. Only
// an ensemble with keeper.compatible counts beyond 2³¹-1.
func SplitCreates(count int64) (creates int32, excess int64) {
	if count > math.MaxInt32 {
		return math.MaxInt32, count - math.MaxInt32
	}
	return int32(count), 0
}

// ParentCreates64 returns the parent's complete count of creates after this one.
func (t *CreateTxn) ParentCreates64() int64 { return int64(t.ParentCreates) + t.ExcessCreates }

// hasExcessCreates reports whether a transaction contains a count of creates above 2³¹-1.
func hasExcessCreates(body TxnBody) bool {
	switch t := body.(type) {
	case *CreateTxn:
		return t.ExcessCreates != 0
	case *MultiTxn:
		for i := range t.Ops {
			if c, ok := t.Ops[i].Body.(*CreateTxn); ok && c.ExcessCreates != 0 {
				return true
			}
		}
	}
	return false
}
