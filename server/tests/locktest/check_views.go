package locktest

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

// checkValues requires each Value and Cache to show only states that the operator has written, in their order, and all recipes to be stale
// on a read-only server.
func (h History) checkValues() error {
	var probeErr error
	if i := slices.IndexFunc(h.views, func(v View) bool { return v.Probe && !v.allStale() }); i >= 0 {
		probeErr = fmt.Errorf("a view from a read-only server is not stale: %+v", h.views[i])
	}
	return errors.Join(probeErr,
		h.checkOrder("Value", func(v View) Reading { return v.Value }, func(c change) bool { return c.deleted }),
		h.checkOrder("Cache", func(v View) Reading { return v.Cache }, func(c change) bool { return c.deleted || c.hidden }),
	)
}

// checkOrder matches each reading with the earliest change that explains it. removes reports whether a change explains a missing node.
func (h History) checkOrder(recipe string, readingOf func(View) Reading, removes func(change) bool) error {
	reached := map[int]int{} // an index of h.changes for each contender
	for _, view := range h.views {
		if view.Probe {
			continue
		}
		reading, from := readingOf(view), reached[view.Contender]
		i := reading.Number - 1
		if reading.Number == 0 {
			next := slices.IndexFunc(h.changes[from:], removes)
			if i = from + next; next < 0 || h.changes[i].sent > view.At {
				return fmt.Errorf("the %s lacks a node that was not deleted after change %d: %+v", recipe, from+1, view)
			}
		} else if i < 0 || i >= len(h.changes) || h.changes[i].deleted || h.changes[i].hidden || h.changes[i].sent > view.At {
			return fmt.Errorf("the %s has a value that was not written: %+v", recipe, view)
		}
		if i < from {
			return fmt.Errorf("the %s went back from change %d: %+v", recipe, from+1, view)
		}
		if !reading.Stale { // a read-only server may show a write that is later rolled back
			reached[view.Contender] = i
		}
	}
	return nil
}

// checkLists requires a list that is not stale to have each provider whose session the servers cannot have expired.
func (h History) checkLists() error {
	for _, view := range h.views {
		for _, lease := range h.required(view) {
			if !slices.Contains(view.Providers, lease.Provider) {
				return fmt.Errorf("a current list lacks provider %s, whose session %#x could not expire before %v: %+v",
					lease.Provider, lease.Session, h.earliestExpiry(lease), view)
			}
		}
	}
	return nil
}

// required returns the leases of the providers that a view must list.
func (h History) required(view View) (leases []Lease) {
	if view.List.Stale || view.List.Number == 0 {
		return nil
	}
	census := h.censuses[view.List.Number-1]
	if census.revoked != 0 && census.revoked <= view.At {
		return nil
	}
	for _, session := range slices.Sorted(maps.Values(census.owners)) {
		if lease := h.leases[session]; view.At < h.earliestExpiry(lease) {
			leases = append(leases, lease)
		}
	}
	return leases
}

// earliestExpiry uses the fact that the first leader after an outage gives each session a full timeout.
func (h History) earliestExpiry(lease Lease) time.Duration {
	for _, outage := range h.outages {
		if outage.From < lease.Until && lease.Until < outage.To {
			return outage.To + lease.Timeout
		}
	}
	return lease.Until
}

// listsAfterOutages counts the views that had to list a provider although an outage had outlasted its lease.
func (h History) listsAfterOutages() (count int) {
	for _, view := range h.views {
		if slices.ContainsFunc(h.required(view), func(lease Lease) bool { return lease.Until < view.At }) {
			count++
		}
	}
	return count
}

func (h History) viewCoverage() error {
	return errors.Join(
		require(h.views, "no view was stale", View.allStale),
		require(h.views, "no view lacked the watched node", func(v View) bool { return v.Value == Reading{} && v.Cache == Reading{} }),
		require(h.views, "no view had a changed value", func(v View) bool { return v.Value.Number > 1 && v.Cache.Number > 1 }),
		require(h.views, "no list had to include a provider", func(v View) bool { return len(h.required(v)) > 0 }),
	)
}
