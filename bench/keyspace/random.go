package keyspace

// Random is a small, fast pseudo-random number generator. It is not cryptographically secure.
type Random struct{ state uint64 }

// NewRandom returns a generator. The same seed always produces the same sequence.
func NewRandom(seed uint64) *Random {
	return &Random{state: xorshift(seed*0x9E3779B97F4A7C15 + 1)}
}

// Fraction returns a number in [0, 1).
func (r *Random) Fraction() float64 {
	r.state = xorshift(r.state)
	return float64(r.state>>11) / (1 << 53)
}

// Below returns a number from 0 to n-1; n must be 1 to 2^32.
func (r *Random) Below(n int) uint32 {
	r.state = xorshift(r.state)
	return uint32((r.state >> 32) * uint64(n) >> 32)
}

// xorshift advances the xorshift generator by one step. x must not be 0.
func xorshift(x uint64) uint64 {
	x ^= x << 13
	x ^= x >> 7
	x ^= x << 17
	return x
}
