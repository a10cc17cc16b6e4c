package messages

import "math"

// hasLongCreates reports whether a transaction contains a count of creates above 2³¹-1. ZooKeeper's count stops at that value, and only an
// ensemble with keeper.compatible counts beyond it.
func hasLongCreates(body TxnBody) bool {
	switch t := body.(type) {
	case *CreateTxn:
		return t.ParentCreates > math.MaxInt32
	case *MultiTxn:
		for i := range t.Ops {
			if hasLongCreates(t.Ops[i].Body) {
				return true
			}
		}
	}
	return false
}
