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
	s := newSettings(conn, "Election", path, opts)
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

// Observe yields the current leader, and again when the leader or its data (see Hold.SetData) changes. The zero Holder means that there is
// no leader. A slow or disconnected observer skips to the latest leader, and one on a read-only server yields nothing. Observe continues
// across sessions; its last element is the error that ended it, such as that of ctx.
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
	return onAnySession(ctx, e.list.conn, func(s *client.Client) error {
		synced := false
		return follow(ctx, s, []string{e.list.path}, client.WatchOptions{Recursive: true}, pollInterval(s), func() (bool, error) {
			if !synced { // the server of a new session may lag behind the previous one
				if err := catchUp(ctx, s, e.list.path); err != nil {
					return false, err
				}
			}
			leader, err := e.list.readHolder(ctx, s)
			if err != nil && !errors.Is(err, ErrNoHolder) {
				return false, err
			}
			synced = s.State() != client.StateConnectedReadOnly
			if !synced || last != nil && last.Path == leader.Path && last.ID == leader.ID {
				return false, nil
			}
			last = &leader
			return !report(leader), nil
		})
	})
}
