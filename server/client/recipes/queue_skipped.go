package recipes

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// The skipped items are checked again after minSkipInterval, or after skipIntervalPerItem for each of them if that is longer.
const (
	minSkipInterval     = time.Second
	skipIntervalPerItem = 50 * time.Millisecond
)

// skippedItems holds the items that cannot be delivered, until an operator repairs, replaces or deletes them.
type skippedItems struct {
	mu      sync.Mutex
	stats   map[string]client.Stat // by name: the Stat of the unusable node, or the zero Stat if it could not be read
	parent  messages.Zxid          // czxid of the items' parent at the last check
	checked time.Time
}

func (k *skippedItems) add(name string, stat client.Stat) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.stats == nil {
		k.stats = map[string]client.Stat{}
	}
	k.stats[name] = stat
}

func (k *skippedItems) contains(name string) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	_, found := k.stats[name]
	return found
}

func (k *skippedItems) count() int {
	k.mu.Lock()
	defer k.mu.Unlock()
	return len(k.stats)
}

// recheck forgets the items that have changed or become readable, if a check is due. A new parent makes it due, because names are reused.
func (k *skippedItems) recheck(ctx context.Context, s *client.Client, layout queueLayout, parent messages.Zxid) {
	var due map[string]client.Stat
	k.mu.Lock()
	if parent != k.parent || time.Since(k.checked) >= max(minSkipInterval, time.Duration(len(k.stats))*skipIntervalPerItem) {
		due, k.parent, k.checked = maps.Clone(k.stats), parent, time.Now()
	}
	k.mu.Unlock()
	for name, stat := range due {
		var changed bool
		if stat.Czxid == 0 {
			_, _, err := s.Get(ctx, layout.item(name))
			changed = err == nil || errors.Is(err, client.ErrNoNode)
		} else {
			current, differs := pollNode(ctx, s, layout.item(name), stat)
			changed = differs || current.NumChildren == 0 && stat.NumChildren > 0
		}
		if changed {
			k.mu.Lock()
			delete(k.stats, name)
			k.mu.Unlock()
		}
	}
}
