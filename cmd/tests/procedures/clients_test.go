//go:build linux

package procedures

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

const (
	// attemptTimeout limits one attempt of a client, which is repeated until the wait times out.
	attemptTimeout = 15 * time.Second
	// pollInterval is longer than that of servertest, because most attempts wait for a process that needs the CPU to start.
	pollInterval = 100 * time.Millisecond
	// nodePrefix starts the names of the nodes that the clients create below the root.
	nodePrefix = "write-"
)

// errLost ends a wait immediately, because a member must not serve without an acknowledged write even for a moment.
var errLost = fmt.Errorf("acknowledged writes are lost: %w", servertest.ErrPermanent)

// await calls check until it returns nil. A failure includes the output of troupe status.
func (o *operator) await(event string, check func() error) {
	o.t.Helper()
	ticks := time.NewTicker(pollInterval)
	defer ticks.Stop()
	err := servertest.Poll(o.t.Context(), event, func() error {
		err := check()
		if err != nil {
			<-ticks.C
		}
		return err
	})
	if err != nil && !o.target.isZooKeeper() {
		o.t.Fatalf("%v\ntroupe status:\n%s", err, o.status(o.members()...))
	}
	o.must(err)
}

// responds returns nil once a server accepts requests. A server that waits to join has no client port yet, but has an election port.
func (o *operator) responds(m *servertest.Member) error {
	if m.Exited() {
		return fmt.Errorf("%v has exited: %w", m, servertest.ErrPermanent)
	}
	ctx, cancel := context.WithTimeout(o.t.Context(), attemptTimeout)
	defer cancel()
	if o.production() {
		conn, err := o.e.Dial(ctx, m.ElectionAddress())
		if err == nil {
			_ = conn.Close()
		}
		return err
	}
	_, err := m.TryWord(ctx, "ruok")
	return err
}

// session calls use with a new session on one member.
func (o *operator) session(m *servertest.Member, use func(context.Context, *client.Client) error) error {
	ctx, cancel := context.WithTimeout(o.t.Context(), attemptTimeout)
	defer cancel()
	options := client.Options{Servers: []string{m.Address()}, Timeout: servertest.Timeout}
	o.e.ConfigureClient(&options)
	c, err := client.Connect(ctx, options)
	if err == nil {
		defer c.Abandon()
		err = use(ctx, c)
	}
	if err != nil {
		return fmt.Errorf("%v: %w", m, err)
	}
	return nil
}

// read returns the nodes that a member serves, or errLost if an acknowledged one is missing.
func (o *operator) read(m *servertest.Member) (nodes []string, err error) {
	err = o.session(m, func(ctx context.Context, c *client.Client) error {
		if err := c.Sync(ctx, "/"); err != nil {
			return err
		}
		if nodes, _, err = c.Children(ctx, "/"); err != nil {
			return err
		}
		missing := slices.DeleteFunc(slices.Clone(o.written), func(name string) bool { return slices.Contains(nodes, name) })
		if len(missing) > 0 {
			return fmt.Errorf("it serves without %v: %w", missing, errLost)
		}
		return nil
	})
	slices.Sort(nodes)
	return nodes, err
}

// serving returns a check that succeeds once each of the members has served all acknowledged writes. The check
// reads from a member as soon as that member serves, even if others do not.
func (o *operator) serving(members ...*servertest.Member) func() error {
	served := map[*servertest.Member]bool{}
	return func() (all error) {
		for _, m := range members {
			if served[m] {
				continue
			}
			var err error
			switch mode := m.Mode(); {
			case m.Exited():
				err = fmt.Errorf("%v has exited: %w", m, servertest.ErrPermanent)
			case mode == "":
				err = fmt.Errorf("%v does not serve", m)
			default:
				_, err = o.read(m)
			}
			served[m], all = err == nil, errors.Join(all, err)
		}
		return all
	}
}

// check requires that all members serve with all acknowledged writes, commit a new write each, and then have the same nodes.
func (o *operator) check() {
	o.t.Helper()
	members := o.members()
	o.await("all members serve", o.serving(members...))
	for _, m := range members {
		o.awaitStoredUsers(m)
		o.write(m)
	}
	o.await("all members have the same nodes", func() error {
		var first []string
		for i, m := range members {
			nodes, err := o.read(m)
			if err != nil {
				return err
			}
			if i > 0 && !slices.Equal(nodes, first) {
				return fmt.Errorf("%v has %v, but %v has %v", m, nodes, members[0], first)
			}
			first = nodes
		}
		return nil
	})
}

// checkRoles requires that exactly the configured observers observe. During a rolling change, members may still have their old roles.
func (o *operator) checkRoles() {
	o.t.Helper()
	o.await("all members have their configured roles", func() error {
		for _, m := range o.members() {
			if mode := m.Mode(); mode == "" || (mode == "observer") != m.Observer {
				return fmt.Errorf("%v has the mode %q", m, mode)
			}
			if err := o.hasVote(m); err != nil {
				return err
			}
		}
		return nil
	})
}

// hasVote returns an error while a configured voter awaits its promotion in a stored membership. Its mode does not show that, because a
// server that returns after its removal is a follower without a vote.
func (o *operator) hasVote(m *servertest.Member) error {
	if !o.production() || m.Observer {
		return nil
	}
	line, err := o.memberLine(m.ID)
	if err == nil && !strings.Contains(line, ":participant") {
		return fmt.Errorf("%v is not a voter: %q", m, line)
	}
	return err
}

func (o *operator) newName() string {
	o.created++
	return fmt.Sprintf("%s%d", nodePrefix, o.created)
}

func (o *operator) write(m *servertest.Member) {
	o.t.Helper()
	name := o.newName()
	o.await(m.String()+" commits a write", func() error {
		return o.session(m, func(ctx context.Context, c *client.Client) error {
			if _, err := c.Create(ctx, "/"+name, nil, client.Persistent); !errors.Is(err, messages.ErrNodeExists) {
				return err
			}
			return nil // an earlier attempt has created the node
		})
	})
	o.written = append(o.written, name)
}

// whileWriting calls interrupt while a client of each member writes continuously.
func (o *operator) whileWriting(interrupt func()) {
	o.t.Helper()
	const minWrites = 30
	var (
		mu      sync.Mutex
		writers sync.WaitGroup
	)
	ctx, cancel := context.WithCancel(o.t.Context())
	defer writers.Wait()
	defer cancel()
	before := len(o.written)
	for _, m := range o.members() {
		c, prefix := m.Connect(), "/"+o.newName()+"-"
		writers.Go(func() {
			defer c.Abandon()
			for ctx.Err() == nil {
				if path, err := c.Create(ctx, prefix, nil, client.PersistentSequential); err == nil {
					mu.Lock()
					o.written = append(o.written, strings.TrimPrefix(path, "/"))
					mu.Unlock()
				}
			}
		})
	}
	servertest.Eventually(o.t, "the clients write", func() bool {
		mu.Lock()
		defer mu.Unlock()
		return len(o.written) >= before+minWrites
	})
	interrupt()
}
