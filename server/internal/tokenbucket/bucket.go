package tokenbucket

import "math"

// Limit is a rate in tokens per second, and the number of tokens that accumulate during an idle period.
type Limit struct{ Rate, Burst float64 }

// NewLimit returns a limit. A burst of 0 means the tokens of one second, but at least one.
func NewLimit(rate, burst float64) Limit {
	if burst == 0 {
		burst = max(rate, 1)
	}
	return Limit{rate, burst}
}

// Bucket holds the tokens of one tenant. The zero value is full. A Bucket is not safe for concurrent use.
type Bucket struct {
	missing float64 // exceeds the burst while the bucket is in debt
	at      int64
}

// Take removes n tokens and reports whether it could. A full bucket grants any number, and later callers wait until the debt is repaid.
// Otherwise a request that costs more than the burst would wait forever.
func (b *Bucket) Take(l Limit, n float64, now int64) bool {
	b.missing, b.at = max(0, b.missing-l.Rate*float64(now-b.at)/1e6), now
	if b.lack(l, n) > 0 {
		return false
	}
	b.missing += n
	return true
}

// Wait returns the microseconds from the last call of Take until n tokens can be taken. The rate must be positive.
func (b *Bucket) Wait(l Limit, n float64) int64 {
	return int64(math.Ceil(max(0, b.lack(l, n)) / l.Rate * 1e6))
}

// LastUsed returns the time of the last call of Take.
func (b *Bucket) LastUsed() int64 { return b.at }

func (b *Bucket) lack(l Limit, n float64) float64 {
	return min(n, max(l.Burst, 1)) - (l.Burst - b.missing)
}
