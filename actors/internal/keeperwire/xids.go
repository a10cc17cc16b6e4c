package keeperwire

import (
	"math"
	"slices"
)

// xidQueue holds the 64-bit xids of unanswered requests, oldest first. Inside the server, a request has the low 31 bits of its xid. Two
// requests may have the same low bits, because replies are sent in request order.
type xidQueue []int64

// narrow returns the 32-bit xid for a request. The special xids, which are small negative numbers, keep their value.
func (q *xidQueue) narrow(xid int64) int32 {
	if xid < 0 && xid >= math.MinInt32 {
		return int32(xid)
	}
	*q = append(*q, xid)
	return int32(xid & math.MaxInt32)
}

// widen returns the 64-bit xid for a reply.
func (q *xidQueue) widen(xid int32) int64 {
	if xid < 0 {
		return int64(xid)
	}
	i := slices.IndexFunc(*q, func(pending int64) bool { return pending&math.MaxInt32 == int64(xid) })
	if i < 0 {
		return int64(xid)
	}
	wide := (*q)[i]
	copy((*q)[1:], (*q)[:i]) // i is 0 unless the reply overtakes others, as that to a SASL token does
	*q = (*q)[1:]
	return wide
}
