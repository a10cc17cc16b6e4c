package zab

// Epoch is the one that this leader has begun, 0 until it is known.
func (l *Leader) Epoch() uint32 { return l.epoch }
