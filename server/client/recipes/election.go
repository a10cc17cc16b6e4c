package recipes

import (
	"context"
	"errors"
	"iter"

	"github.com/troupekeeper/troupe/server/client"
)

// An Election chooses one leader among its candidates: the one that has campaigned longest. Leader and Observe identify the leader by the
// id that it set with WithID, and can be used without campaigning.
//
// By default it shares a path with Curator's LeaderLatch, and with WithKazooLayout with Kazoo's Election. To share a path with Curator's
// LeaderSelector, use a Mutex.
type Election struct {
	list   waitlist
	marker marker
}

// NewElection returns the election at path. It sends no request; the path and its parents are created when they are needed.
func NewElection(conn *client.Conn, path string, opts ...Option) *Election {
	s := newSettings(opts)
	if s.kazoo {
		return &Election{waitlist{conn, path, s}, kazooLock}
	}
	return &Election{waitlist{conn, path, s}, curatorLatch}
}

// Campaign waits until the caller is the leader. The caller leads until the hold's context ends, and resigns by releasing the hold. ctx
// limits only the wait. Campaign fails for the same reasons as Mutex.Lock.
func (e *Election) Campaign(ctx context.Context) (*Hold, error) {
	return e.list.acquire(ctx, "campaign for", e.marker, true)
}

// Run campaigns, calls fn as the leader and resigns. It serves one term: call it in a loop to remain a candidate. The context of fn ends
// when leadership is lost or ctx ends. If leadership was lost, the error wraps ErrLost even if fn returned nil. See Hold.Run.
func (e *Election) Run(ctx context.Context, fn func(ctx context.Context) error) error {
	h, err := e.Campaign(ctx)
	if err != nil {
		return err
	}
	return h.Run(ctx, fn)
}

// Leader returns the current leader, or ErrNoHolder if there is no candidate.
func (e *Election) Leader(ctx context.Context) (Holder, error) {
	leader, err := e.list.holder(ctx)
	return leader, describe("find the leader of", e.list.path, err)
}

// Observe yields the current leader and then each new one. The zero Holder means that there is no leader. A slow or disconnected observer
// skips to the latest leader. Observe continues across sessions; its last element is the error that ended it, such as that of ctx.
func (e *Election) Observe(ctx context.Context) iter.Seq2[Holder, error] {
	return func(yield func(Holder, error) bool) {
		if err := e.observe(ctx, func(leader Holder) bool { return yield(leader, nil) }); err != nil {
			yield(Holder{}, describe("observe the leader of", e.list.path, err))
		}
	}
}

// observe returns nil only if report returns false.
func (e *Election) observe(ctx context.Context, report func(Holder) bool) error {
	if err := validatePath(e.list.path); err != nil {
		return err
	}
	var last *Holder
	for change, err := range e.list.conn.Watch(ctx, e.list.path, client.WatchOptions{Children: true}) {
		if err != nil {
			return err
		}
		if change.Type == client.Disconnected {
			continue
		}
		session, err := e.list.conn.Session(ctx)
		if err != nil {
			return err
		}
		leader, err := e.list.readHolder(ctx, session)
		if err != nil && !errors.Is(err, ErrNoHolder) {
			if session.Context().Err() != nil {
				continue // the watch reports Resync on the next session
			}
			return err
		}
		if last != nil && last.Path == leader.Path {
			continue
		}
		if last = &leader; !report(leader) {
			break
		}
	}
	return nil
}
