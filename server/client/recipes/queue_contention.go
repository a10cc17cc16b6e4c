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

// overtake drops cached names until it finds an available item.
func (b *backlog) overtake(ctx context.Context, s *client.Client) error {
	if err := b.listing.enter(ctx); err != nil {
		return err
	}
	defer b.listing.leave()
	for window := firstTakenWindow; ; window = min(4*window, probeWindow) {
		names := b.oldest(window)
		if len(names) == 0 {
			return nil
		}
		taken := b.takenOf(ctx, s, names)
		b.drop(taken)
		if len(taken) < len(names) {
			return nil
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

// takenOf returns the items that are gone or locked. If the request fails, it returns none, because each attempt tests its item anyway.
func (b *backlog) takenOf(ctx context.Context, s *client.Client, names []string) map[string]bool {
	ops := []client.Op{client.ChildrenOp(b.layout.locks)}
	for _, name := range names {
		ops = append(ops, client.ChildrenOp(b.layout.item(name))) // see probe
	}
	results, err := s.MultiRead(ctx, ops...)
	if err != nil || len(results) != len(ops) {
		return nil
	}
	taken := map[string]bool{}
	for i, name := range names {
		if results[i+1].Err == client.ErrNoNode || slices.Contains(results[0].Children, name) {
			taken[name] = true
		}
	}
	return taken
}

// drop removes names from the cache. They are among the oldest, so it does not examine or move the rest of a long list.
func (b *backlog) drop(names map[string]bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	end := min(probeWindow, len(b.names))
	kept := slices.DeleteFunc(slices.Clone(b.names[:end]), func(name string) bool { return names[name] })
	b.names = b.names[end-len(kept):]
	copy(b.names, kept)
}
