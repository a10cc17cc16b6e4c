package tree

import "math"

// Counters holds the values of a node that clients compare to detect a change. The Creates field determines the node's cversion and the
// sequence number of its next child.
//
// Versions wrap around as they do in ordinary writes, so a negative version counts as higher than every positive version. The Creates
// field stops at 2³¹-1 instead of wrapping. Only a count that is already above that value grows further.
type Counters struct {
	Version, Aversion int32
	Creates           int64
}

// Counters returns the node's counters.
func (n Node) Counters() Counters {
	return Counters{Version: n.Version(), Aversion: n.Aversion(), Creates: n.Creates()}
}

// Max returns the higher value of each counter.
func (c Counters) Max(o Counters) Counters {
	return Counters{
		Version:  int32(max(uint32(c.Version), uint32(o.Version))),
		Aversion: int32(max(uint32(c.Aversion), uint32(o.Aversion))),
		Creates:  max(c.Creates, o.Creates),
	}
}

// Above returns the lowest counters for which a node's version, aversion and cversion are all higher than those of any node with the
// counters c. children is the node's number of children. If the Aversion or Creates field is 0, it stays 0, because most nodes never
// have another value and a nonzero value costs memory.
func (c Counters) Above(children int) Counters {
	next := Counters{Version: nextVersion(c.Version)}
	if c.Aversion != 0 {
		next.Aversion = nextVersion(c.Aversion)
	}
	if c.Creates > 0 { // cversion is 2*Creates - children
		next.Creates = c.Creates + int64(children)/2 + 1
	}
	if c.Creates <= math.MaxInt32 {
		next.Creates = min(next.Creates, math.MaxInt32)
	}
	return next
}

// aboveWrapped returns a count of created children that is at least step above live, if live has wrapped. Only ZooKeeper 3.4 lets the
// count wrap; a negative count then follows all positive ones.
func aboveWrapped(creates, live, step int64) int64 {
	if live >= 0 {
		return creates
	}
	return int64(max(uint64(creates), uint64(min(live+step, -1))))
}

// nextVersion returns the version after v. It skips -1, which matches any version in a request.
func nextVersion(v int32) int32 {
	if v == -2 {
		return 0
	}
	return v + 1
}

// reserveLimit is the counter value above which Plus adds no reserve, so that the reserve never causes an overflow.
const reserveLimit = math.MaxInt32 - 1<<24

// Plus adds a reserve (a safety margin) to each counter, to cover changes that may have happened but were not recorded.
func (c Counters) Plus(reserve int32) Counters {
	add := func(v int32) int32 {
		if v < 0 || v > reserveLimit {
			return v
		}
		return int32(min(int64(v)+int64(reserve), reserveLimit))
	}
	c.Version = add(c.Version)
	if c.Aversion != 0 {
		c.Aversion = add(c.Aversion)
	}
	if c.Creates > math.MaxInt32 {
		c.Creates += int64(reserve)
	} else if c.Creates != 0 {
		c.Creates = int64(add(int32(c.Creates)))
	}
	return c
}
