package mixed

import (
	"crypto/rand"
	"fmt"
	"strings"
	"sync"
	"time"
)

// The libraries and their variants.
const (
	goDefault     = "go"
	goKazoo       = "go-kazoo" // WithKazooLayout
	goZooKeeper   = "gozk"
	curator       = "curator"
	kazoo         = "kazoo"
	kazooPattern  = "kazoo-pattern"  // its lock has extra_lock_patterns=["-lock-"]
	kazooSubclass = "kazoo-subclass" // its lock is SharedLock in peer.py
	kazooShallow  = "kazoo-shallow"  // its group is a ShallowParty
)

// A participant is one session of one library. Each library implements the commands for which it has a recipe:
//
//	open LIBRARY ADDRESS ID, close
//	acquire mutex|read|write|election|selector PATH, acquire semaphore PATH LEASES, release, downgrade
//	try PATH LEASES                 returns "free" or "full" for a semaphore, and keeps no lease
//	leader election|selector PATH   returns the leader's id
//	set PATH, remove PATH, wait PATH
//	enter PATH SIZE, leave
//	add default|shared PATH DELTA   returns the counter's new value
//	put RECIPE PATH ITEM..., take locking|simple PATH, ack
//	join PATH DATA, members PATH    returns "ID=DATA" for each member
//	register BASE NAME PORT ZONE, instances BASE NAME
//	spring ..., dubbo ...           see peer/Spring.java and peer/Dubbo.java
type participant struct {
	scene   *scene
	library string
	proxy   *proxy
	run     func(command []string) (string, error)
	close   func() // ends the session without releasing anything first
}

type result struct {
	text string
	err  error
}

// open connects a participant, which is closed when the test ends.
func (s *scene) open(library, id string) *participant {
	s.Helper()
	p := &participant{scene: s, library: library, proxy: startProxy(s.T, s.server)}
	name := rand.Text()
	switch library {
	case goDefault, goKazoo:
		p.run = new(recipesParticipant).run
	case goZooKeeper:
		p.run = new(gozkParticipant).run
	case curator:
		p.run = func(command []string) (string, error) { return java.call(name, command) }
	default:
		p.run = func(command []string) (string, error) { return python.call(name, command) }
	}
	p.do("open", library, p.proxy.address, id)
	p.close = sync.OnceFunc(func() { p.do("close") })
	s.Cleanup(p.close)
	return p
}

func (p *participant) usesKazooLayout() bool { return strings.Contains(p.library, kazoo) }

// do runs a command that must succeed, and returns its result.
func (p *participant) do(command ...string) string {
	p.scene.Helper()
	return p.start(command...).succeeds()
}

// expect runs a command that must return want.
func (p *participant) expect(want string, command ...string) {
	p.scene.Helper()
	if got := p.do(command...); got != want {
		p.scene.Fatalf("%s: %v returned %q, want %q", p.library, command, got, want)
	}
}

// expectEventually repeats a command that reads from a cache until it returns want.
func (p *participant) expectEventually(want string, command ...string) {
	p.scene.Helper()
	p.scene.eventually(func() error {
		if got := p.do(command...); got != want {
			return fmt.Errorf("%s: %v returned %q, want %q", p.library, command, got, want)
		}
		return nil
	})
}

// A call is a command in progress.
type call struct {
	*participant
	name string
	done chan result
}

// start runs a command in the background.
func (p *participant) start(command ...string) *call {
	c := &call{p, p.library + ": " + strings.Join(command, " "), make(chan result, 1)}
	p.proxy.watched.Clear()
	go func() {
		text, err := p.run(command)
		c.done <- result{text, err}
	}()
	return c
}

// waitsFor returns when the call has set a watch on path. The test fails if the call has returned instead.
func (c *call) waitsFor(path string) {
	c.scene.Helper()
	c.scene.eventually(func() error {
		if _, ok := c.proxy.watched.Load(path); !ok && len(c.done) == 0 {
			return fmt.Errorf("%s has set no watch on %s", c.name, path)
		}
		return nil
	})
	if len(c.done) > 0 {
		r := <-c.done
		c.scene.Fatalf("%s returned (%q, %v) instead of waiting for %s", c.name, r.text, r.err, path)
	}
}

func (c *call) result() result {
	c.scene.Helper()
	select {
	case r := <-c.done:
		return r
	case <-time.After(waitTimeout):
		c.scene.Fatalf("%s did not return within %v", c.name, waitTimeout)
		return result{}
	}
}

func (c *call) succeeds() string {
	c.scene.Helper()
	r := c.result()
	if r.err != nil {
		c.scene.Fatalf("%s: %v", c.name, r.err)
	}
	return r.text
}

// fails requires an error whose message contains text.
func (c *call) fails(text string) {
	c.scene.Helper()
	if r := c.result(); r.err == nil || !strings.Contains(r.err.Error(), text) {
		c.scene.Fatalf("%s returned (%q, %v), want an error with %q", c.name, r.text, r.err, text)
	}
}
