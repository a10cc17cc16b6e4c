package stagetest

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// load makes each client send n requests.
func (c *checked) load(n int, seed uint64, between func()) {
	r := rand.New(rand.NewPCG(seed, 1))
	for k := range n {
		for i, cl := range c.clients {
			path := fmt.Sprintf("%s-%d-%d", c.prefix, i, r.IntN(10))
			switch r.IntN(7) {
			case 0, 1:
				cl.Ask(messages.OpCreate, createBody(path, fmt.Sprint(k)))
			case 2:
				cl.Ask(messages.OpSetData, setBody(path, fmt.Sprint(k)))
			case 3:
				cl.Ask(messages.OpDelete, deleteBody(path))
			case 4:
				cl.Ask(messages.OpMulti, jute.AppendMulti(nil, []jute.MultiOp{
					{Op: messages.OpCreate, Record: jute.CreateRequest{Path: path, ACL: messages.WorldACL(messages.PermAll)}},
					{Op: messages.OpDelete, Record: jute.PathVersion{Path: path, Version: -1}},
				}))
			default:
				cl.Ask(messages.OpGetData, readBody(path))
			}
			between()
		}
	}
}

func (c *checked) order() error {
	c.start(0)
	if err := c.connect(5); err != nil {
		return err
	}
	c.load(40, 1, func() {})
	c.rest()
	return c.sound()
}

func (c *checked) interleaving() error {
	for seed := range uint64(8) {
		c.start(seed + 1)
		if err := c.connect(3); err != nil {
			return err
		}
		c.load(15, seed, func() {
			for range seed {
				c.s.steps.Step()
			}
		})
		c.rest()
		if err := c.sound(); err != nil {
			return fmt.Errorf("seed %d: %w", seed+1, err)
		}
	}
	return nil
}

func (c *checked) batching() error {
	c.start(0)
	if err := c.connect(2); err != nil {
		return err
	}
	c.load(20, 3, c.s.Settle)
	c.rest()
	return c.sound()
}

func (c *checked) closeSessions() error {
	for seed := range uint64(5) {
		c.start(seed)
		if err := c.connect(3); err != nil {
			return err
		}
		c.load(5, seed, func() {})
		for _, cl := range c.clients {
			cl.Ask(messages.OpCloseSession, nil)
		}
		c.rest()
		if err := c.sound(); err != nil {
			return err
		}
		for i, cl := range c.clients {
			if _, stats := c.s.Status(c.stage.ID); len(cl.session.Waiting) > 0 && stats.Refused.Load() == 0 {
				return fmt.Errorf("client %d: the connection closed with %d requests unanswered", i, len(cl.session.Waiting))
			}
		}
	}
	return nil
}

// input sends requests that cannot be decoded, and requests that no client sends.
func (c *checked) input() error {
	c.start(0)
	odd := [][]byte{
		nil, {0}, bytes.Repeat([]byte{0xff}, 40), createBody("", ""), createBody("//", "x"), createBody("relative", "x"),
		jute.AppendMulti(nil, nil), readBody("/\x00"), setBody("/missing/deep/down", ""),
	}
	for _, op := range append(messages.OpCodes(), 99, -7) {
		switch op {
		case messages.OpCreateSession, messages.OpCloseSession, messages.OpPing, messages.OpAuth, messages.OpSASL: // these maintain the session
			continue
		}
		if op.IsKeeper() && !c.o.KeeperCompatible {
			continue
		}
		if err := c.connect(1); err != nil {
			return err
		}
		cl := c.clients[len(c.clients)-1]
		for _, body := range odd {
			cl.Ask(op, body)
		}
		c.s.Settle()
	}
	for _, cl := range c.clients {
		cl.Hangup()
	}
	c.rest()
	return c.sound()
}

// data compares the tree with the values that a client has written, unless the stage has replaced them.
func (c *checked) data() error {
	c.start(0)
	if err := c.connect(1); err != nil {
		return err
	}
	cl, want := c.clients[0], map[string]string{}
	for n := range 20 {
		path, value := fmt.Sprintf("%s-data%d", c.prefix, n), fmt.Sprintf("value %d", n)
		cl.Ask(messages.OpCreate, createBody(path, value))
		c.rest()
		for _, r := range cl.Take() {
			if r.Err == messages.ErrOK {
				want[path] = value
			}
		}
	}
	status, _ := c.s.Status(c.active.ID)
	replaces := status.Counters["items_replaced"] > 0
	for _, path := range slices.Sorted(maps.Keys(want)) {
		got, ok := c.s.lookup(path)
		if replaces && custom.ReplacesValue(c.s.stages, path) { // a Codec must return what it was given
			got, _ = cl.Get(path)
		} else if replaces {
			got = want[path]
		}
		if !ok || got != want[path] {
			return fmt.Errorf("%s was created with %q but now contains %q", path, want[path], got)
		}
	}
	return c.sound()
}

func (c *checked) backpressure() error {
	c.start(0)
	if err := c.connect(10); err != nil {
		return err
	}
	maxHeld := 0
	c.load(150, 5, func() {})
	for c.s.steps.Step() {
		status, _ := c.s.Status(c.stage.ID)
		maxHeld = max(maxHeld, status.Held)
	}
	for range 20 {
		if c.rest(); c.idle() {
			break
		}
	}
	if maxHeld > custom.MostHeld {
		return fmt.Errorf("the stage held %d items at once, but the maximum is %d", maxHeld, custom.MostHeld)
	}
	return c.sound()
}

func (c *checked) restart() error {
	c.start(0)
	for range 3 {
		c.clients = nil
		if err := c.connect(3); err != nil {
			return err
		}
		c.load(10, 7, func() {})
		c.rest()
		if err := c.sound(); err != nil {
			return err
		}
		c.load(10, 8, func() {}) // These requests are in flight during the rebuild.
		if err := c.s.Rebuild(); err != nil {
			return err
		}
		c.pass(time.Minute)
	}
	c.clients = nil
	return c.sound()
}

func (c *checked) shutdown() error {
	for steps := range 6 {
		c.start(0)
		if err := c.connect(2); err != nil {
			return err
		}
		c.load(10, 9, func() {})
		for range steps * 20 {
			c.s.steps.Step()
		}
		if !c.s.Stop() {
			return fmt.Errorf("the server hangs during shutdown: %s", c.describe(c.s))
		}
	}
	return nil
}
