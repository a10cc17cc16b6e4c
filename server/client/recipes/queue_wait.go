package recipes

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// Idle consumers wait in line, with ephemeral sequential nodes next to the locks. Only the first one watches the queue, so the cost of an
// item does not depend on their number. The line only saves work: any consumer may take an item at any time.
//
// The first consumer may have crashed, and its node remains until its session expires. A consumer with n others ahead of it therefore
// polls every n seconds, and all of them together poll only a few times per second. Each one watches the two nodes ahead of it,
// so that it learns when it has become the second.
const idlePollStep = time.Second

// A waitPlan describes how a consumer waits at its position in the line.
type waitPlan struct {
	ahead    [2]string // the paths of the nodes to watch, which may be the same; empty to watch the queue
	interval time.Duration
}

// takeNext waits for a new item, or for the release of a taken one. It returns ErrNodeDeleted if the consumer was removed from the line.
func (q *Queue) takeNext(ctx context.Context, s *client.Client) (item *Item, err error) {
	if q.idle.enter(ctx) != nil {
		return nil, ctx.Err()
	}
	defer q.idle.leave()
	own := ""
	switch waiter, err := q.joinLine(ctx, s); {
	case err == nil:
		own = path.Base(waiter.node)
		defer waiter.discard()
	case !isRefusal(ctx, s, err): // after a refusal, for example by a quota, the consumer watches the queue itself
		return nil, err
	}
	plan, err := q.planWait(ctx, s, own)
	for item == nil && err == nil {
		current, paths := plan, []string{q.layout.items, q.layout.locks}
		if plan.ahead[0] != "" {
			paths = current.ahead[:]
		}
		err = follow(ctx, s, paths, client.WatchOptions{Children: true}, plan.interval, func() (_ bool, err error) {
			if item, err = q.takeAvailable(ctx, s); item == nil && err == nil {
				plan, err = q.planWait(ctx, s, own)
			}
			return item != nil || plan != current, err
		})
	}
	return item, err
}

func (q *Queue) joinLine(ctx context.Context, s *client.Client) (*Hold, error) {
	options := client.CreateOptions{Mode: client.EphemeralSequential, ACL: q.settings.acl}
	for {
		node, _, err := s.CreateProtected(ctx, q.layout.lock(q.layout.waiters+newHex()+"-"), []byte(q.settings.id), options)
		if err == nil {
			return newHold(ctx, s, node, nil), nil
		}
		if errors.Is(err, client.ErrNoNode) {
			err = q.ensureLine(ctx, s)
		}
		if err != nil {
			return nil, err
		}
	}
}

// ensureLine creates the lock path. If that would create the queue's own node with the consumer's ACL, which could exclude the producers,
// it first waits for a producer to create that node.
func (q *Queue) ensureLine(ctx context.Context, s *client.Client) error {
	if q.settings.acl != nil && messages.HasPathPrefix(q.layout.locks, q.path) {
		err := follow(ctx, s, []string{q.path}, client.WatchOptions{}, pollInterval(s), func() (bool, error) {
			_, err := s.Exists(ctx, q.path)
			return !errors.Is(err, client.ErrNoNode), nil
		})
		if err != nil {
			return err
		}
	}
	return q.ensure(ctx, s, q.layout.locks)
}

// planWait finds the position of the node with the name own. A consumer without a node behaves like the first in line.
func (q *Queue) planWait(ctx context.Context, s *client.Client, own string) (waitPlan, error) {
	first := waitPlan{interval: pollInterval(s)}
	if q.backlog.skipped.count() > 0 {
		first.interval = min(first.interval, minSkipInterval)
	}
	if own == "" {
		return first, nil
	}
	line, err := s.ChildNames(ctx, q.layout.locks)
	if ignoreNoNode(err) != nil {
		return first, err
	}
	line = slices.DeleteFunc(line, func(name string) bool { return !strings.HasPrefix(name, q.layout.waiters) })
	sequence := func(name string) string { return name[strings.LastIndexByte(name, '-'):] }
	slices.SortFunc(line, func(a, b string) int { return cmp.Or(cmp.Compare(sequence(a), sequence(b)), cmp.Compare(a, b)) })
	switch position := slices.Index(line, own); position {
	case -1:
		return first, ErrNodeDeleted
	case 0:
		return first, nil
	default:
		ahead := [2]string{q.layout.lock(line[position-1]), q.layout.lock(line[max(position-2, 0)])}
		return waitPlan{ahead: ahead, interval: time.Duration(position) * idlePollStep}, nil
	}
}
