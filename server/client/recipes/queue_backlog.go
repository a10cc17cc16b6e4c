package recipes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

const (
	// A listing is used for at least minListingAge, and for listingAgeFactor times as long as it took. A new listing finds the items of
	// dead consumers and items with a higher priority.
	minListingAge    = time.Second
	listingAgeFactor = 50
	// A listing is also replaced when other consumers have taken many of its items: minMisses, plus one in missFraction.
	minMisses    = 16
	missFraction = 100
	// probeWindow is the number of sequence numbers that one request tests.
	probeWindow = 256
)

// backlog caches the names of a queue's available items, so that one listing serves many calls of Take.
type backlog struct {
	layout  queueLayout
	skipped skippedItems

	listing  gate          // admits one listing at a time
	tooLarge int32         // the number of items at which a listing last exceeded the reply limit, or 0; guarded by listing
	listed   messages.Zxid // no item of the last listing was created after this transaction; guarded by listing

	mu      sync.Mutex
	names   []string // in the order of delivery
	expires time.Time
	misses  int // how many more names may prove unavailable before the next listing
}

// next returns the name of an item that was available as of the zxid listed, or "" if a new listing shows none.
func (b *backlog) next(ctx context.Context, s *client.Client) (name string, listed messages.Zxid, err error) {
	if err := b.listing.enter(ctx); err != nil {
		return "", 0, err
	}
	defer b.listing.leave()
	if name := b.pop(); name != "" {
		return name, b.listed, nil
	}
	start := time.Now()
	names, err := b.list(ctx, s)
	if err != nil || len(names) == 0 {
		return "", 0, err
	}
	b.listed = s.LastZxid()
	slices.SortFunc(names, compareItems)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.names, b.misses = names[1:], minMisses+len(names)/missFraction
	b.expires = time.Now().Add(max(minListingAge, listingAgeFactor*time.Since(start)))
	return names[0], b.listed, nil
}

func (b *backlog) pop() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.current()) == 0 {
		return ""
	}
	name := b.names[0]
	b.names = b.names[1:]
	return name
}

// current returns the cached names, unless they are due for a new listing. The caller must hold b.mu.
func (b *backlog) current() []string {
	if b.misses <= 0 || time.Now().After(b.expires) {
		b.names = nil
	}
	return b.names
}

func (b *backlog) missed() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.misses--
}

// putBack makes an item available again. Without cached names, the next listing finds it.
func (b *backlog) putBack(name string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if i, found := slices.BinarySearchFunc(b.names, name, compareItems); !found && len(b.names) > 0 && !b.skipped.contains(name) {
		b.names = slices.Insert(b.names, i, name)
	}
}

// forget discards the cached names.
func (b *backlog) forget() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.names = nil
}

// list returns available items in no order: all of them, or some of the oldest if the list exceeds the client's reply limit.
func (b *backlog) list(ctx context.Context, s *client.Client) ([]string, error) {
	stat, err := s.Exists(ctx, b.layout.items)
	if ignoreNoNode(err) != nil {
		return nil, err
	}
	if b.skipped.recheck(ctx, s, b.layout, stat.Czxid); stat.NumChildren == 0 {
		return nil, nil
	}
	locks, _, err := s.Children(ctx, b.layout.locks)
	if err = ignoreNoNode(err); err != nil {
		return nil, err
	}
	slices.Sort(locks)
	available := func(names []string) []string {
		return slices.DeleteFunc(names, func(name string) bool {
			_, taken := slices.BinarySearch(locks, name)
			return taken || b.skipped.contains(name) || !strings.HasPrefix(name, b.layout.family)
		})
	}
	if b.tooLarge == 0 || stat.NumChildren <= b.tooLarge/2 {
		var names []string
		if names, _, err = s.Children(ctx, b.layout.items); err == nil {
			return available(names), nil
		}
		if errors.Is(err, client.ErrTooLarge) {
			s.Logger().Warn("the queue is too long to list; items may be delivered out of order", "path", b.layout.items, "items", stat.NumChildren)
			b.tooLarge, err = stat.NumChildren, nil
		}
	}
	if errors.Is(err, client.ErrNoNode) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return b.search(ctx, s, stat, available)
}

// search finds items without a listing, by testing sequence numbers. If items are consumed in order, the remaining ones have the highest
// numbers. The search first goes back from the lowest of these until a window is empty, then forward, and finally through the older ones.
func (b *backlog) search(ctx context.Context, s *client.Client, parent client.Stat, available func([]string) []string) ([]string, error) {
	// Cversion counts creations plus deletions, and the next sequence number is the number of creations.
	end := int64(uint32(parent.Cversion+parent.NumChildren) / 2)
	head := max(0, end-int64(parent.NumChildren))
	var names []string
	exists := false
	scan := func(from int64) (empty bool, err error) {
		found, err := b.probe(ctx, s, max(0, from), from+probeWindow)
		empty = len(found) == 0
		exists, names = exists || !empty, append(names, available(found)...)
		return empty, err
	}
	var err error
	older := head
	for empty := false; older > 0 && !empty && err == nil; older -= probeWindow {
		empty, err = scan(older - probeWindow)
	}
	for from := head; from < end && err == nil && (from == head || len(names) == 0); from += probeWindow {
		_, err = scan(from)
	}
	for ; older > 0 && err == nil && len(names) == 0; older -= probeWindow {
		_, err = scan(older - probeWindow)
	}
	if err == nil && !exists {
		err = fmt.Errorf("the list of %d items exceeds Options.MaxReply, and no item has the default priority; raise the limit: %w",
			parent.NumChildren, client.ErrTooLarge)
	}
	return names, err
}

// probe returns the items whose sequence numbers are in [from, to). It requests their children, because that reply is the smallest.
func (b *backlog) probe(ctx context.Context, s *client.Client, from, to int64) ([]string, error) {
	var names, found []string
	var ops []client.Op
	for n := from; n < to; n++ {
		name := fmt.Sprintf("%s%010d", b.layout.prefix, n)
		names, ops = append(names, name), append(ops, client.ChildrenOp(b.layout.item(name)))
	}
	results, err := s.MultiRead(ctx, ops...)
	for i, result := range results[:min(len(results), len(names))] {
		if result.Err != client.ErrNoNode {
			found = append(found, names[i])
		}
	}
	return found, err
}
