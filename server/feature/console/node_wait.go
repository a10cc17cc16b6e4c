package console

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// waitTimeout is the maximum duration of a long poll. It must be shorter than sessionIdle.
const waitTimeout = 25 * time.Second

// Waited is the state of a node at the end of a long poll.
type Waited struct {
	Gone bool  `json:"gone,omitempty"` // the node does not exist
	Stat *Stat `json:"stat,omitempty"`
}

// wait responds when a node's mzxid differs from the given one, or after waitTimeout: GET
// /console/api/node/wait?path=/app&mzxid=0x100000005. Without mzxid, it waits for the node to be created.
func (s *Service) wait(r *Request) (any, error) {
	path, err := pathOf(r.Request)
	if err != nil {
		return nil, err
	}
	c, watches, err := s.sessions.watcher(r.Context(), r.Caller)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), waitTimeout)
	defer cancel()
	known := r.URL.Query().Get("mzxid")
	for {
		changed, leave, stat, err := watches.exists(ctx, c, path)
		gone := errors.Is(err, messages.ErrNoNode)
		if err != nil && !gone {
			return nil, err
		}
		now := &Waited{Gone: gone}
		if !gone {
			s := statOf(stat)
			now.Stat = &s
		}
		if gone != (known == "") || !gone && now.Stat.Modified != known {
			leave()
			return now, nil
		}
		select {
		case <-changed:
			leave()
		case <-ctx.Done():
			leave()
			return now, nil
		}
	}
}

// watches tracks the watches of one console session. Several pages may wait for the same node. The zero value is ready to use.
type watches struct {
	setting sync.Mutex // held while a watch is set or removed, so that one page cannot remove another page's watch

	mu      sync.Mutex
	waiting map[string]*watched
}

type watched struct {
	pages   int
	changed chan struct{} // closed by the next event
}

// event receives the session's watch events.
func (w *watches) event(e client.Event) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if one := w.waiting[e.Path]; one != nil {
		close(one.changed)
		one.changed = make(chan struct{})
	}
}

// exists returns a node's Stat and sets a watch. The returned channel is closed when the node may have changed. The caller must call
// the returned leave function when it stops waiting.
func (w *watches) exists(
	ctx context.Context, c *client.Client, path string,
) (changed <-chan struct{}, leave func(), stat messages.Stat, err error) {
	w.setting.Lock()
	w.mu.Lock()
	one := w.waiting[path]
	if one == nil {
		if w.waiting == nil {
			w.waiting = map[string]*watched{}
		}
		one = &watched{changed: make(chan struct{})}
		w.waiting[path] = one
	}
	one.pages++
	changed = one.changed
	w.mu.Unlock()
	leave = func() { w.leave(c, path, one) }
	stat, err = c.ExistsW(ctx, path)
	w.setting.Unlock()
	if err != nil && !errors.Is(err, messages.ErrNoNode) {
		leave()
	}
	return changed, leave, stat, err
}

// removeTimeout limits the removal of a watch. If the server does not reply, the watch ends with the session.
const removeTimeout = 5 * time.Second

func (w *watches) leave(c *client.Client, path string, one *watched) {
	w.setting.Lock()
	defer w.setting.Unlock()
	w.mu.Lock()
	one.pages--
	last := one.pages == 0
	if last {
		delete(w.waiting, path)
	}
	w.mu.Unlock()
	if last {
		ctx, cancel := context.WithTimeout(context.Background(), removeTimeout)
		defer cancel()
		_ = c.RemoveWatches(ctx, path, messages.WatcherData, true) // the watch may have fired already
	}
}
