//go:build unix

package replay

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/troupekeeper/troupe/bench/internal/recording"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

// deleteWindow is the number of outstanding deletes during the cleanup.
const deleteWindow = 300

var errForeignNodes = errors.New("another client has created nodes below the root")

// A ledger records the nodes that the replay has created, so that the cleanup deletes no others.
type ledger struct {
	mu         sync.Mutex
	nodes      map[string]*connection // the owner of an ephemeral node, otherwise nil
	ephemerals map[*connection]map[string]bool
	unanswered map[creation]int
}

// A creation is a create request. The path of a sequential one lacks the number.
type creation struct {
	path       string
	sequential bool
}

func newLedger() *ledger {
	return &ledger{nodes: map[string]*connection{}, ephemerals: map[*connection]map[string]bool{}, unanswered: map[creation]int{}}
}

func (l *ledger) add(node string, owner *connection) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.nodes[node] = owner; owner != nil {
		if l.ephemerals[owner] == nil {
			l.ephemerals[owner] = map[string]bool{}
		}
		l.ephemerals[owner][node] = true
	}
}

func (l *ledger) remove(node string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.ephemerals[l.nodes[node]], node)
	delete(l.nodes, node)
}

// expect changes the number of unanswered requests for each create in an action.
func (l *ledger) expect(c *connection, a *action, change int) {
	for i := range a.parts {
		l.expect(c, &a.parts[i], change)
	}
	if !isCreate(a.code) {
		return
	}
	key := creation{c.path(a.place), isSequential(a.op.Mode)}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.unanswered[key] += change; l.unanswered[key] == 0 {
		delete(l.unanswered, key)
	}
}

// answered records the effect of a reply.
func (l *ledger) answered(c *connection, a *action, got *recording.Op) {
	if got.Code != messages.ErrOK {
		return
	}
	for i := range a.parts {
		l.answered(c, &a.parts[i], &got.Ops[i])
	}
	switch {
	case a.code == messages.OpDelete:
		l.remove(c.path(a.place))
	case !strings.HasPrefix(got.Created, c.root+"/"): // not a create, or a wrong reply
	case a.op.Mode == int32(client.Ephemeral) || a.op.Mode == int32(client.EphemeralSequential):
		l.add(got.Created, c)
	default:
		l.add(got.Created, nil)
	}
}

// closed forgets the ephemeral nodes of a closed session.
func (l *ledger) closed(c *connection) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for node := range l.ephemerals[c] {
		if l.nodes[node] == c {
			delete(l.nodes, node)
		}
	}
	delete(l.ephemerals, c)
}

// resolve adds the nodes that unanswered requests may have created.
func (l *ledger) resolve(ctx context.Context, c *client.Client) error {
	parents := map[string]bool{}
	for request := range l.unanswered {
		if request.sequential {
			parents[path.Dir(request.path)] = true
		} else {
			l.add(request.path, nil)
		}
	}
	for parent := range parents {
		names, _, err := c.Children(ctx, parent)
		if err != nil && !errors.Is(err, messages.ErrNoNode) {
			return err
		}
		for _, name := range names {
			if i := len(name) - sequenceDigits; i >= 0 && isNumber(name[i:]) && l.unanswered[creation{parent + "/" + name[:i], true}] > 0 {
				l.add(parent+"/"+name, nil)
			}
		}
	}
	return nil
}

// deleteAll deletes the recorded nodes, children first. All sessions of the replay must have stopped.
func (l *ledger) deleteAll(ctx context.Context, c *client.Client, progress func(deleted int)) error {
	if err := l.resolve(ctx, c); err != nil {
		return err
	}
	nodes := slices.Sorted(maps.Keys(l.nodes))
	slices.Reverse(nodes)
	var remains error
	deleted := 0
	for batch := range slices.Chunk(nodes, deleteWindow) {
		calls := make([]*client.Call, len(batch))
		for i, node := range batch {
			calls[i] = c.Send(messages.OpDelete, encoded(jute.AppendInt(jute.AppendString(nil, node), -1)))
		}
		for i, call := range calls {
			<-call.Done
			switch {
			case call.Header.Err == messages.ErrNotEmpty:
				remains = errForeignNodes
			case call.Err != nil && call.Header.Err != messages.ErrNoNode:
				return fmt.Errorf("delete %s: %w", batch[i], call.Err)
			}
		}
		deleted += len(batch)
		progress(deleted)
	}
	return remains
}
