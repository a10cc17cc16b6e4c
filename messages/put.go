package messages

// Made is when the transaction was proposed, in milliseconds since 1970; 0: that of a put isn't known.
func (h *TxnHeader) Made() int64 {
	if h.Op == OpPut {
		return 0
	}
	return h.Time
}

// PutOps are the operations of a put's multi on the node that is meant. The others let a child come and go, which sets the node's count of
// creates and means nothing else.
func PutOps(m *MultiTxn) []MultiOp {
	if len(m.Ops) == 0 {
		return nil
	}
	meant := TxnPath(m.Ops[0].Body)
	if gone, ok := m.Ops[len(m.Ops)-1].Body.(*DeleteTxn); ok && gone.Path == meant { // nothing but the count is set
		return nil
	}
	if set, ok := m.Ops[len(m.Ops)-1].Body.(*SetDataTxn); ok { // a node that exists: its count comes first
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
