package recipes

import (
	"context"
	"slices"

	"github.com/troupekeeper/troupe/server/client"
)

// Every consumer tries the oldest available item, and each failed attempt is a write. Two measures keep those attempts rare without
// changing the order of delivery:
//
//   - After a failure, a read finds the following items that other consumers have taken since the listing.
//   - If the next attempt fails too, consumers are competing for the same item, and back off.

// firstTakenWindow is the number of items that the first read tests. Each further read tests more, up to probeWindow.
const firstTakenWindow = 16

// overtake drops cached names until it finds an available item. It does nothing while another goroutine does that or lists the items.
func (b *backlog) overtake(ctx context.Context, s *client.Client) {
	if !b.listing.tryEnter() {
		return
	}
	defer b.listing.leave()
	for window := firstTakenWindow; ; window = min(4*window, probeWindow) {
		names := b.oldest(window)
		taken := b.countTaken(ctx, s, names)
		b.drop(names[:taken])
		if taken < window {
			return
		}
	}
}

// oldest returns up to n cached names.
func (b *backlog) oldest(n int) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	names := b.current()
	return slices.Clone(names[:min(n, len(names))])
}

// countTaken returns how many of the first items are gone or locked. Later ones keep their place, because they may be released. If the
// request fails, the result is 0, because each attempt tests its item anyway.
func (b *backlog) countTaken(ctx context.Context, s *client.Client, names []string) int {
	if len(names) == 0 {
		return 0
	}
	ops := []client.Op{client.ChildrenOp(b.layout.locks)}
	for _, name := range names {
		ops = append(ops, client.ChildrenOp(b.layout.item(name))) // see probe
	}
	results, err := s.MultiRead(ctx, ops...)
	if err != nil || len(results) != len(ops) {
		return 0
	}
	for i, name := range names {
		if results[i+1].Err != client.ErrNoNode && !slices.Contains(results[0].Children, name) {
			return i
		}
	}
	return len(names)
}

// drop removes the given names from the start of the cache. It stops at an item that has been released into the cache meanwhile.
func (b *backlog) drop(names []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, name := range names {
		if len(b.names) == 0 || b.names[0] != name {
			return
		}
		b.names = b.names[1:]
	}
}
