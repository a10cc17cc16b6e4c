package locktest

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Check returns an error that describes the first violation of each of these properties, for each lock:
//
//   - Holds overlap only as far as the lock allows.
//   - Tokens grow.
//   - No guarded write is applied after the lock has passed to another contender.
//   - The reported outcome of each write is true, and no write is refused while its hold is alive.
//
// Each queue item counts as a lock. checkQueue, checkValues and checkLists describe the other properties.
func (h History) Check() error {
	errs := []error{h.checkQueue(), h.checkValues(), h.checkLists()}
	for _, lock := range locks {
		errs = append(errs, h.checkHolds(h.holdsOf(lock)))
	}
	return errors.Join(errs...)
}

func (h History) checkHolds(holds []*Hold) error {
	return errors.Join(checkExclusion(holds), checkTokens(holds), h.checkFencing(holds), h.checkOutcomes(holds))
}

// CheckCoverage returns an error if the history is too uneventful for Check to prove anything.
func (h History) CheckCoverage() error {
	return errors.Join(h.lockCoverage(), h.queueCoverage(), h.viewCoverage())
}

// require returns an error unless an element of the list matches. missing describes that situation.
func require[T any](list []T, missing string, match func(T) bool) error {
	if !slices.ContainsFunc(list, match) {
		return fmt.Errorf("ineffective faults: %s", missing)
	}
	return nil
}

func (h History) lockCoverage() error {
	var errs []error
	for _, lock := range locks {
		workers := map[int]bool{}
		for _, hold := range h.holdsOf(lock) {
			if hold.Alive != 0 && hold.has(Accepted) {
				workers[hold.Contender] = true
			}
		}
		if len(workers) < 2 {
			errs = append(errs, fmt.Errorf("no progress: %d contenders have written under the %s, but at least 2 must", len(workers), lock))
		}
	}
	errs = append(errs, require(h.Holds, "no contender has lost a lock and then had a write refused", func(hold *Hold) bool {
		return hold.Lock != queue && hold.Lost && hold.has(Refused)
	}))
	return errors.Join(errs...)
}

func (h *Hold) has(outcome Outcome) bool {
	return slices.ContainsFunc(h.Writes, func(w Write) bool { return w.Outcome == outcome })
}

// holdsOf returns the holds of a lock in the order in which they began.
func (h History) holdsOf(lock string) []*Hold {
	holds := slices.DeleteFunc(slices.Clone(h.Holds), func(hold *Hold) bool { return hold.Lock != lock })
	slices.SortFunc(holds, func(a, b *Hold) int { return cmp.Compare(a.Began, b.Began) })
	return holds
}

// A span is a closed interval, in time or in the order of applied writes, during which a hold certainly lasted.
type span struct {
	hold     *Hold
	from, to int64
}

// findOverlap describes the first set of spans that overlap although their lock forbids it. It returns "" if there is none.
func findOverlap(spans []span) string {
	slices.SortFunc(spans, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	var open []span
	for _, next := range spans {
		open = append(slices.DeleteFunc(open, func(s span) bool { return s.to < next.from }), next)
		capacity := 1
		if next.hold.Lock == semaphore {
			capacity = leases
		}
		if len(open) > capacity && slices.ContainsFunc(open, func(s span) bool { return !s.hold.Shared }) {
			var lines strings.Builder
			for _, s := range open {
				fmt.Fprintf(&lines, "\n\t%v", s.hold)
			}
			return lines.String()
		}
	}
	return ""
}

// findOvertaking describes the first two holds that exclude each other but whose spans are not in the order of their tokens. It returns
// "" if there are none.
func findOvertaking(spans []span) string {
	slices.SortFunc(spans, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	var newest, newestExclusive *Hold
	for _, s := range spans {
		rival := newest
		if s.hold.Shared {
			rival = newestExclusive
		} else {
			newestExclusive = higher(newestExclusive, s.hold)
		}
		if rival != nil && rival.Token > s.hold.Token && s.hold.Lock != semaphore {
			return fmt.Sprintf("\n\t%v\n\t%v", s.hold, rival)
		}
		newest = higher(newest, s.hold)
	}
	return ""
}

// higher returns the hold with the higher token. a may be nil.
func higher(a, b *Hold) *Hold {
	if a == nil || b.Token > a.Token {
		return b
	}
	return a
}

func checkExclusion(holds []*Hold) error {
	var spans []span
	for _, hold := range holds {
		if hold.Alive != 0 {
			spans = append(spans, span{hold, int64(hold.Began), int64(hold.Alive)})
		}
	}
	if overlap := findOverlap(spans); overlap != "" {
		return fmt.Errorf("too many holders:%s", overlap)
	}
	return nil
}

// checkTokens requires a hold's token to exceed those of all holds that began before it was requested, and those of all earlier holds
// that exclude it. A hold that was never seen alive may have begun much earlier than recorded, so only the first rule applies to it.
func checkTokens(holds []*Hold) error {
	highest := make([]*Hold, len(holds)+1) // highest[i] has the highest token of holds[:i]
	var highestAlive, highestExclusive *Hold
	for i, hold := range holds {
		before, _ := slices.BinarySearchFunc(holds[:i], hold, func(a, b *Hold) int { return cmp.Compare(a.Began, b.Requested) })
		earlier := []*Hold{highest[before]}
		highest[i+1] = higher(highest[i], hold)
		if hold.Alive != 0 && hold.Lock != semaphore {
			if hold.Shared {
				earlier = append(earlier, highestExclusive)
			} else {
				earlier = append(earlier, highestAlive)
				highestExclusive = higher(highestExclusive, hold)
			}
			highestAlive = higher(highestAlive, hold)
		}
		for _, other := range earlier {
			if other != nil && other.Token >= hold.Token {
				return fmt.Errorf("the token did not grow:\n\t%v\n\t%v", other, hold)
			}
		}
	}
	return nil
}

// checkFencing uses the fact that a hold must have lasted on the servers until its last applied write.
func (h History) checkFencing(holds []*Hold) error {
	var inTime, inOrder []span
	for _, hold := range holds {
		var positions []int64
		until := hold.Alive
		for n, w := range hold.Writes {
			if position, ok := h.Applied[writeName(hold, n)]; ok {
				positions, until = append(positions, position), max(until, w.Sent)
			}
		}
		if until != 0 {
			inTime = append(inTime, span{hold, int64(hold.Began), int64(until)})
		}
		if len(positions) > 0 {
			inOrder = append(inOrder, span{hold, slices.Min(positions), slices.Max(positions)})
		}
	}
	if overlap := cmp.Or(findOverlap(inOrder), findOvertaking(inOrder)); overlap != "" {
		return fmt.Errorf("a stale write was applied after a write of the next holder:%s", overlap)
	}
	// An overlap of the holds themselves is not the guard's fault.
	if overlap := findOverlap(inTime); overlap != "" && checkExclusion(holds) == nil {
		return fmt.Errorf("a stale write was applied although it was sent after the next hold began:%s", overlap)
	}
	return nil
}

func (h History) checkOutcomes(holds []*Hold) error {
	for _, hold := range holds {
		for n, w := range hold.Writes {
			_, applied := h.Applied[writeName(hold, n)]
			switch {
			case w.Outcome == Accepted && !applied:
				return fmt.Errorf("write %d was accepted but is missing: %v", n, hold)
			case w.Outcome == Refused && applied:
				return fmt.Errorf("write %d was refused but applied: %v", n, hold)
			case w.Outcome == Refused && w.Returned < hold.Alive:
				return fmt.Errorf("the hold outlived its node, because write %d was refused at %v: %v", n, w.Returned, hold)
			}
		}
	}
	return nil
}
