package tree

import "math"

// Counters holds the values of a node that clients compare to detect a change. Creates determines cversion and the next sequence
// number.
//
// Versions wrap around as they do in ordinary writes, so a negative version counts as higher than every positive one. Creates saturates
// at its maximum.
type Counters struct {
	Version, Aversion, Creates int32
}

// Counters returns the node's counters.
func (n Node) Counters() Counters { return Counters{n.Version(), n.Aversion(), n.Creates()} }

// Max returns the higher value of each counter.
func (c Counters) Max(o Counters) Counters {
	return Counters{
		Version:  int32(max(uint32(c.Version), uint32(o.Version))),
		Aversion: int32(max(uint32(c.Aversion), uint32(o.Aversion))),
		Creates:  max(c.Creates, o.Creates),
	}
}

// Above returns the lowest counters that give a node with the given number of children a higher version, aversion and cversion than any
// node with the counters c. An Aversion or Creates of 0 stays 0, because most nodes never have another value and a nonzero value costs
// memory.
func (c Counters) Above(children int) Counters {
	next := Counters{Version: nextVersion(c.Version)}
	if c.Aversion != 0 {
		next.Aversion = nextVersion(c.Aversion)
	}
	if c.Creates > 0 { // cversion is 2*Creates - children
		next.Creates = int32(min(int64(c.Creates)+int64(children)/2+1, math.MaxInt32))
	}
	return next
}

// nextVersion returns the version after v. It skips -1, which matches any version in a request.
func nextVersion(v int32) int32 {
	if v == -2 {
		return 0
	}
	return v + 1
}

// reserveLimit is the value beyond which no reserve is added to a counter, so that a precaution never causes an overflow.
const reserveLimit = math.MaxInt32 - 1<<24

// Plus adds a reserve to each counter, to cover changes that may have happened but are unknown.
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
	if c.Creates != 0 {
		c.Creates = add(c.Creates)
	}
	return c
}
