package tree

import (
	"math"

	"github.com/troupekeeper/troupe/messages"
)

// Counters holds the values of a node that clients compare to detect a change. The Creates field determines the node's cversion and the
// sequence number of its next child.
//
// Versions wrap around as they do in ordinary writes, so a negative version counts as higher than every positive version. The Creates
// field stops at its maximum value instead of wrapping. Only a count that is already above that value grows further.
type Counters struct {
	Version, Aversion, Creates int32
	ExcessCreates              int64 // the part of the count above 2³¹-1; see messages.SplitCreates
}

// Creates64 returns the complete count of creates.
func (c Counters) Creates64() int64 { return int64(c.Creates) + c.ExcessCreates }

// WithCreates returns the counters with another count of creates.
func (c Counters) WithCreates(count int64) Counters {
	c.Creates, c.ExcessCreates = messages.SplitCreates(count)
	return c
}

// Counters returns the node's counters.
func (n Node) Counters() Counters {
	return Counters{Version: n.Version(), Aversion: n.Aversion()}.WithCreates(n.Creates64())
}

// Max returns the higher value of each counter.
func (c Counters) Max(o Counters) Counters {
	return Counters{
		Version:       int32(max(uint32(c.Version), uint32(o.Version))),
		Aversion:      int32(max(uint32(c.Aversion), uint32(o.Aversion))),
		Creates:       max(c.Creates, o.Creates),
		ExcessCreates: max(c.ExcessCreates, o.ExcessCreates),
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
		next.Creates = int32(min(int64(c.Creates)+int64(children)/2+1, math.MaxInt32))
	}
	if c.ExcessCreates > 0 {
		next.ExcessCreates = c.ExcessCreates + int64(children)/2 + 1
	}
	return next
}

// aboveWrapped returns a count of created children that is at least step above live, if live has wrapped. Only ZooKeeper 3.4 lets the
// count wrap; a negative count then follows all positive ones.
func aboveWrapped(creates, live int32, step int64) int32 {
	if live >= 0 {
		return creates
	}
	return int32(max(uint32(creates), uint32(min(int64(live)+step, -1))))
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
	if c.Creates != 0 {
		c.Creates = add(c.Creates)
	}
	if c.ExcessCreates > 0 {
		c.ExcessCreates += int64(reserve)
	}
	return c
}
