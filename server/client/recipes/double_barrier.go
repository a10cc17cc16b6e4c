package recipes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// readyName is the persistent child that releases the members of a double barrier from Enter.
const readyName = "ready"

// withdrawTimeout limits how long a failed call waits for the removal of its node, which then continues in the background.
const withdrawTimeout = time.Second

// A DoubleBarrier lets a number of members start a computation together and finish it together. Each DoubleBarrier value is one member,
// which calls Enter and Leave in turn, for any number of rounds. It is not safe for concurrent use.
//
// It shares a path with Curator's DistributedDoubleBarrier (PATH/UUID and PATH/ready) or, with WithKazooLayout, with Kazoo's
// DoubleBarrier (PATH/HEX). In Kazoo's layout, a member that is disconnected from the last Enter until the first Leave misses the start
// and blocks the round, so use a deadline.
type DoubleBarrier struct {
	conn     *client.Conn
	path     string
	size     int
	settings settings

	session *client.Client // the session that entered; nil outside the barrier
	name    string         // of the member's node; after a failure, of a node that may still exist
}

// NewDoubleBarrier returns one member of the double barrier at path, which opens when size members have entered. The size is a threshold
// and not a limit: a further member that arrives during a round joins it immediately. NewDoubleBarrier sends no request.
func NewDoubleBarrier(conn *client.Conn, path string, size int, opts ...Option) *DoubleBarrier {
	return &DoubleBarrier{conn: conn, path: path, size: size, settings: newSettings(conn, "DoubleBarrier", path, opts)}
}

// Enter waits until enough members have entered. If ctx or the session ends first, it withdraws the member and returns an error, and can
// be called again.
func (b *DoubleBarrier) Enter(ctx context.Context) error {
	return describe("enter double barrier", b.path, b.enter(ctx))
}

// Leave waits until all members have called Leave or lost their sessions. It returns an error if this member's session has ended since
// Enter, because the other members then did not wait for it. The member is outside the barrier afterwards, even after an error.
func (b *DoubleBarrier) Leave(ctx context.Context) error {
	s := b.session
	if s == nil {
		return describe("leave double barrier", b.path, errors.New("this member has not entered; call Enter first"))
	}
	b.session = nil
	if err := b.leave(ctx, s); err != nil {
		b.withdraw(ctx, s)
		return describe("leave double barrier", b.path, err)
	}
	b.name = ""
	return nil
}

func (b *DoubleBarrier) child(name string) string { return b.path + "/" + name }

func (b *DoubleBarrier) enter(ctx context.Context) error {
	switch err := validatePath(b.path); {
	case err != nil:
		return err
	case b.size < 1:
		return fmt.Errorf("invalid size %d: it must be at least 1", b.size)
	case b.session != nil:
		return errors.New("this member has already entered; call Leave first, and use one DoubleBarrier for each member")
	}
	s, err := b.conn.Session(ctx)
	if err != nil {
		return err
	}
	if b.name != "" { // the node of a failed call must not count as a second member
		if err := s.DeleteGuaranteed(ctx, b.child(b.name)); err != nil {
			return err
		}
	}
	if b.name = newUUID(); b.settings.kazoo {
		b.name = newHex()
	}
	if err := b.joinAndWait(ctx, s); err != nil {
		b.withdraw(ctx, s)
		return err
	}
	b.session = s
	return nil
}

func (b *DoubleBarrier) withdraw(ctx context.Context, s *client.Client) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), withdrawTimeout)
	defer cancel()
	_ = s.DeleteGuaranteed(ctx, b.child(b.name))
}

// joinAndWait creates the member's node after the watch is in place, because with Kazoo's layout the ready node may exist only briefly.
func (b *DoubleBarrier) joinAndWait(ctx context.Context, s *client.Client) error {
	if err := b.removeAbandonedReady(ctx, s); err != nil {
		return err
	}
	joined := false
	for change, err := range s.Watch(ctx, b.child(readyName), client.WatchOptions{}) {
		switch {
		case err != nil:
			return err
		case change.Type == client.Disconnected:
			continue
		case !joined:
			if err := ensureNode(ctx, s, b.child(b.name), []byte(b.settings.id), client.Ephemeral, b.settings); err != nil {
				return err
			}
			joined = true
		case change.Type == client.Created:
			return nil
		}
		if open, err := b.tryOpen(ctx, s); open || err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

// barrierRound is the state of a double barrier.
type barrierRound struct {
	members []string      // sorted
	listed  messages.Zxid // no node in members was created after this transaction
	ready   messages.Zxid // czxid of the ready node; 0 if there is none
}

func (b *DoubleBarrier) read(ctx context.Context, s *client.Client) (barrierRound, error) {
	if err := catchUp(ctx, s, b.path); err != nil {
		return barrierRound{}, err
	}
	names, stat, err := s.Children(ctx, b.path)
	round := barrierRound{listed: stat.Pzxid}
	if i := slices.Index(names, readyName); i >= 0 {
		names = slices.Delete(names, i, i+1)
		stat, err = s.Exists(ctx, b.child(readyName))
		round.ready = stat.Czxid
	}
	slices.Sort(names)
	round.members = names
	if errors.Is(err, client.ErrNoNode) {
		err = nil
	}
	return round, err
}

// inProgress reports whether the round has a ready node and at least one of the members that it released. A ready node without such a
// member remains from a round whose members all crashed, and must not release the next round.
func (b *DoubleBarrier) inProgress(ctx context.Context, s *client.Client, round barrierRound) (bool, error) {
	if round.ready == 0 {
		return false, nil
	}
	for _, name := range round.members {
		stat, err := s.Exists(ctx, b.child(name))
		if err == nil && stat.Czxid < round.ready {
			return true, nil
		}
		if err != nil && !errors.Is(err, client.ErrNoNode) {
			return false, err
		}
	}
	return false, nil
}

func (b *DoubleBarrier) removeAbandonedReady(ctx context.Context, s *client.Client) error {
	round, err := b.read(ctx, s)
	if err != nil || round.ready == 0 {
		return err
	}
	if running, err := b.inProgress(ctx, s, round); running || err != nil {
		return err
	}
	return deleteIf(ctx, s, b.child(readyName), createdAt(round.ready))
}

// tryOpen reports whether the member may proceed, and creates the ready node if enough members are present.
func (b *DoubleBarrier) tryOpen(ctx context.Context, s *client.Client) (bool, error) {
	round, err := b.read(ctx, s)
	if err != nil {
		return false, err
	}
	if err := b.checkMember(round); err != nil {
		return false, err
	}
	if running, err := b.inProgress(ctx, s, round); running || err != nil || len(round.members) < b.size {
		return running, err
	}
	if round.ready != 0 { // waiting members need the event of a new node
		if err := deleteIf(ctx, s, b.child(readyName), createdAt(round.ready)); err != nil {
			return false, err
		}
	}
	return true, ensureNode(ctx, s, b.child(readyName), []byte{}, client.Persistent, b.settings)
}

func (b *DoubleBarrier) checkMember(round barrierRound) error {
	if !slices.Contains(round.members, b.name) {
		return fmt.Errorf("another client deleted this member's node %s: %w", b.name, client.ErrNoNode)
	}
	return nil
}

// leave waits only for the members that exist at its start. None of them can have finished the round, because this member's node still
// exists. A node that appears later may belong to the next round, and waiting for it would deadlock.
//
// The member with the lowest name keeps its node until the others are gone. The others delete theirs and wait for the lowest, so each
// deletion wakes few members.
func (b *DoubleBarrier) leave(ctx context.Context, s *client.Client) error {
	round, err := b.read(ctx, s)
	if err != nil {
		return err
	}
	if err := b.checkMember(round); err != nil {
		return err
	}
	removeReady := func() error { return deleteIf(ctx, s, b.child(readyName), createdAt(round.ready)) }
	removeOwn := func() error { return s.DeleteGuaranteed(ctx, b.child(b.name)) }
	lowest := round.members[0] == b.name
	waitForOthers := func() error { return b.waitForOthers(ctx, s, round, lowest) }

	steps := []func() error{removeOwn, waitForOthers}
	if lowest {
		slices.Reverse(steps)
	}
	if b.settings.kazoo {
		steps = slices.Insert(steps, 0, removeReady)
	} else {
		steps = append(steps, removeReady)
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

func (b *DoubleBarrier) waitForOthers(ctx context.Context, s *client.Client, round barrierRound, highestFirst bool) error {
	others := slices.DeleteFunc(slices.Clone(round.members), func(name string) bool { return name == b.name })
	if highestFirst {
		slices.Reverse(others)
	}
	for len(others) > 0 {
		if err := waitRemoved(ctx, s, b.child(others[0]), round.listed); err != nil {
			return err
		}
		now, err := b.read(ctx, s)
		if err != nil {
			return err
		}
		others = slices.DeleteFunc(others[1:], func(name string) bool {
			_, present := slices.BinarySearch(now.members, name)
			return !present
		})
	}
	return nil
}
