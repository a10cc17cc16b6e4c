package failover

import "sync/atomic"

// Lease holds the argument of connection.SetLease. Each runtime has one, which engine.Shared returns.
type Lease struct{ UntilUs atomic.Int64 }

// NewLease returns a lease without a limit.
func NewLease() *Lease { return &Lease{} }

// Lapsed reports whether the server's clients are kept waiting at a monotonic time.
func (l *Lease) Lapsed(nowUs int64) bool {
	until := l.UntilUs.Load()
	return until != 0 && nowUs >= until
}
