package messages

// Made returns the time when the transaction was proposed, in Unix milliseconds. It returns 0 for a put, because the header of a put
// holds the node's timestamp instead.
func (h *TxnHeader) Made() int64 {
	if h.Op == OpPut {
		return 0
	}
	return h.Time
}

// PutOps returns the operations in a put's multi that affect the target node. It omits the operations that create and delete a
// temporary child, which serve only to set the node's create count.
func PutOps(m *MultiTxn) []MultiOp {
	if len(m.Ops) == 0 {
		return nil
	}
	meant := TxnPath(m.Ops[0].Body)
	if gone, ok := m.Ops[len(m.Ops)-1].Body.(*DeleteTxn); ok && gone.Path == meant { // the put sets only the count
		return nil
	}
	if set, ok := m.Ops[len(m.Ops)-1].Body.(*SetDataTxn); ok { // for an existing node, the count is set first
		meant = set.Path
	}
	ops := make([]MultiOp, 0, len(m.Ops))
	for _, op := range m.Ops {
		if TxnPath(op.Body) == meant {
			ops = append(ops, op)
		}
	}
	return ops
}
