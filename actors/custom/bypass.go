package custom

import (
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// keyCounts counts the entries that are inside a wrapper, by ordering key. A message that the stage does not receive bypasses the wrapper
// if the count of its key is zero, so it never waits for a slow stage on behalf of other sessions.
type keyCounts struct {
	counts map[uint64]int
	// Consecutive entries usually have the same key, so the count of the current key is kept outside the map.
	key uint64
	n   int
}

func (c *keyCounts) at(key uint64) *int {
	if key != c.key {
		if c.n > 0 {
			if c.counts == nil {
				c.counts = map[uint64]int{}
			}
			c.counts[c.key] = c.n
		}
		c.key, c.n = key, c.counts[key]
		delete(c.counts, key)
	}
	return &c.n
}

// has reports whether an entry with this key is inside the wrapper.
func (c *keyCounts) has(key uint64) bool { return *c.at(key) > 0 }

// enter counts an entry and passes it to the wrapper.
func (c *keyCounts) enter(w *wrapper, e entry) {
	*c.at(e.key)++
	w.take(e)
}

// leave records that the wrapper has released these entries.
func (c *keyCounts) leave(out []entry) {
	for i := range out {
		*c.at(out[i].key)--
	}
}

// matchers selects the items that at least one of several stages needs.
type matchers []matcher

// matchersOf compiles the filters of the stages for which include returns true.
func matchersOf(stages []stage.Custom, include func(stage.Custom) bool) (list matchers) {
	for _, s := range stages {
		if !include(s) {
			continue
		}
		var f Filter // a stage of another type has no Filter, and receives everything
		if filtered, ok := s.(interface{ filter() Filter }); ok {
			f = filtered.filter()
		}
		list = append(list, newMatcher(f))
	}
	return list
}

func (list matchers) item(r *messages.Request, txn *messages.Proposal) bool {
	for i := range list {
		if list[i].item(r, txn) {
			return true
		}
	}
	return false
}

// NeededReads is low-level server plumbing. It returns a function that reports whether one of the stages must receive a read or its reply,
// on a server with the given role. It returns nil if none of the stages is at a hook point that reads pass.
func NeededReads(stages []stage.Custom, role stage.Role) func(*messages.Request) bool {
	list := matchersOf(stages, func(s stage.Custom) bool {
		return (s.StagePlace() == stage.BeforeRequest || s.StagePlace() == stage.BeforeReply) && s.RunsOn(role)
	})
	if len(list) == 0 {
		return nil
	}
	return func(r *messages.Request) bool { return r.Op != messages.OpPing && list.item(r, nil) }
}

// NeededWrites is low-level server plumbing. It returns a function that reports whether one of the stages receives a write at BeforePrep on
// the leader.
func NeededWrites(stages []stage.Custom) func(*messages.Request) bool {
	list := matchersOf(stages, func(s stage.Custom) bool { return s.StagePlace() == stage.BeforePrep && s.RunsOn(stage.RoleLeader) })
	return func(r *messages.Request) bool { return list.item(r, nil) }
}
