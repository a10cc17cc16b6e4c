//go:build full

package service_test

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// writeLog makes the instances of a service create sequential nodes, whose names have the form log-INSTANCE-SEQUENCE.
type writeLog struct {
	t         *testing.T
	next      func() instance
	instances int
	confirmed []string // the first node of each instance that startWriter has returned
	writers   sync.WaitGroup
}

// startWriter returns the next instance that can write, which then writes until its connection is closed. Members that are slow for three
// seconds elect another leader, so an instance may lose its connection before its first write. Any other error fails the test, in
// particular if an earlier instance still has its ephemeral node.
func (l *writeLog) startWriter() instance {
	l.t.Helper()
	ctx := servertest.Context(l.t)
	for {
		i := l.next()
		l.instances++
		path := fmt.Sprintf("/log-%03d-", l.instances)
		var first string
		_, err := i.conn.Create(ctx, "/owner", nil, client.Ephemeral)
		if err == nil {
			first, err = i.conn.Create(ctx, path, nil, client.PersistentSequential)
		}
		if errors.Is(err, client.ErrConnectionLoss) || errors.Is(err, client.ErrClosed) {
			l.t.Logf("instance %d was interrupted: %v", l.instances, err)
			i.env.Fail(err)
			continue
		}
		must(l.t, err)
		l.confirmed = append(l.confirmed, first[1:])
		for range 2 {
			l.writers.Go(func() {
				ctx := l.t.Context()
				for i.conn.Context().Err() == nil && ctx.Err() == nil {
					_, _ = i.conn.Create(ctx, path, nil, client.PersistentSequential) // only the order of the successful writes matters
				}
			})
		}
		return i
	}
}

// check requires that the order of the instances is also the order of their writes.
func (l *writeLog) check(c *client.Client) {
	l.t.Helper()
	var names []string
	servertest.Await(l.t, "the log is read", func() error {
		ctx := servertest.Context(l.t)
		err := c.Sync(ctx, "/")
		if err == nil {
			names, err = c.ChildNames(ctx, "/")
		}
		return err
	})
	names = slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, "log-") })
	for _, name := range l.confirmed {
		if !slices.Contains(names, name) {
			l.t.Errorf("the write of %s is lost", name)
		}
	}
	const sequenceAt = len("log-001-")
	slices.SortFunc(names, func(a, b string) int { return strings.Compare(a[sequenceAt:], b[sequenceAt:]) })
	if !slices.IsSorted(names) {
		l.t.Errorf("the writes of the instances are interleaved: %v", names)
	}
}

// The instances write without a pause and ignore their contexts. The log must have the writes of each instance in one run.
func TestInstancesOnLeadersDoNotInterleave(t *testing.T) {
	t.Parallel()
	e, next := start(t, servertest.Options{Voters: 3, Faults: true}, leaderOnly)
	log := &writeLog{t: t, next: next}
	current := log.startWriter()
	for _, change := range []func(){
		func() { moveLeader(t, e) },
		func() { current.env.Fail(errors.New("failed on request")) },
		func() { e.Isolate(e.Leader()) },
		func() { e.Leader().Kill() },
		func() { e.Leader().Stop() },
	} {
		change()
		old := current
		current = log.startWriter()
		e.Heal()
		e.StartAll()
		old.requireStopped(t)
	}
	current.env.Fail(errors.New("failed on request"))
	current.requireStopped(t)
	log.writers.Wait()
	log.check(e.Connect())
}

func TestServiceOnEveryMember(t *testing.T) {
	t.Parallel()
	servertest.RetrySlower(t, servertest.Timeout/4, func(time.Duration) error { return tryServiceOnEveryMember(t) })
}

// fixedLimit is how long a leadership transfer keeps the instances, and how long a shutdown waits for their sessions. No key changes it.
const fixedLimit = 2 * time.Second

// excuse wraps ErrTooSlow if err is the result of an operation that took so long that the server may have given up on it.
func excuse(err error, took time.Duration) error {
	if err != nil && took >= fixedLimit {
		return fmt.Errorf("%w: after %v: %w", servertest.ErrTooSlow, took, err)
	}
	return err
}

func tryServiceOnEveryMember(t *testing.T) error {
	e, next := start(t, servertest.Options{Voters: 3, Observers: 1, Keys: servertest.Keys("localSessionsEnabled=true")}, nil)
	defer e.StopAll() // the members must not slow down the next attempt
	instances := map[int]instance{}
	path := func(id int) string { return "/member-" + strconv.Itoa(id) }
	for len(instances) < 4 {
		i := next()
		instances[int(i.env.Server)] = i
		i.own(t, path(int(i.env.Server)))
	}
	e.AwaitLinks()
	began := time.Now()
	err := e.Leader().Server().MoveLeader(servertest.Context(t), messages.ServerID(e.Follower().ID))
	for id, i := range instances {
		_, setErr := i.conn.Set(servertest.Context(t), path(id), nil, -1)
		err = errors.Join(err, setErr)
	}
	if err != nil {
		return excuse(fmt.Errorf("keep the instances through a transfer: %w", err), time.Since(began))
	}
	follower := e.Follower()
	instances[follower.ID].env.Fail(errors.New("failed on request"))
	next().own(t, path(follower.ID))
	for _, m := range []*servertest.Member{follower, e.Leader()} {
		e.AwaitLinks()
		began := time.Now()
		m.Stop()
		took := time.Since(began)
		instances[m.ID].requireStopped(t)
		c := e.Leader().Connect()
		must(t, c.Sync(servertest.Context(t), "/"))
		_, err := c.Exists(servertest.Context(t), path(m.ID))
		if err == nil {
			return excuse(fmt.Errorf("%v has stopped without closing its session", m), took)
		}
		if !errors.Is(err, client.ErrNoNode) {
			return err
		}
		m.Restart()
	}
	return nil
}
