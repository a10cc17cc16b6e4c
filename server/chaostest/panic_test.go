package chaostest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/servertest"
)

// panicSocket is the Unix socket in a member's directory that takes one JSON string per connection. The response to the name of a kind of
// actor is the fate of such an actor after a panic. The response to an empty string lists the kinds of the running actors.
const panicSocket = "panic.sock"

// serveWithPanics runs the test binary as a server, and returns its exit code.
func serveWithPanics(configFile string) int {
	var injector servertest.PanicInjector
	_ = os.Remove(panicSocket) // of the previous process
	listener, listenErr := net.Listen("unix", panicSocket)
	conf, warnings, err := config.Load(configFile, nil, nil)
	if err = errors.Join(err, listenErr); err == nil {
		go servePanicRequests(listener, &injector)
		o := server.Options{Config: conf, Wrap: injector.Wrap, Log: zerolog.New(os.Stderr).Level(zerolog.InfoLevel).With().Timestamp().Logger()}
		err = server.Serve(o, warnings, func(io.Writer, *server.Server) {})
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
	return server.ExitCode(err)
}

func servePanicRequests(listener net.Listener, injector *servertest.PanicInjector) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		var kind string
		var response any = injector.Kinds()
		if json.NewDecoder(conn).Decode(&kind) == nil && kind != "" {
			response = <-injector.Arm(kind)
		}
		_ = json.NewEncoder(conn).Encode(response)
		conn.Close()
	}
}

func callPanicSocket(ctx context.Context, m *servertest.Member, kind string, response any) error {
	conn, err := new(net.Dialer).DialContext(ctx, "unix", filepath.Join(m.Dir(), panicSocket))
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	return errors.Join(json.NewEncoder(conn).Encode(kind), json.NewDecoder(conn).Decode(response))
}

// bystander is a client that stays with one member and counts its lost connections.
type bystander struct {
	*client.Client
	losses atomic.Int64
}

func (c *chaos) newBystander(ctx context.Context, m *servertest.Member) *bystander {
	b := &bystander{}
	var err error
	b.Client, err = c.connect(ctx, client.Options{Servers: []string{m.Address()}, Hooks: client.Hooks{State: func(s client.State) {
		if s == client.StateDisconnected {
			b.losses.Add(1)
		}
	}}})
	c.must(err)
	c.t.Cleanup(b.Abandon)
	return b
}

// TestPanicChaos makes each kind of actor panic on a random member, in random order, while the clients of TestChaos work.
func TestPanicChaos(t *testing.T) {
	if !strict() || *binaryFlag != "" || sized(true, false) {
		t.Skip("needs -long, and the servers of this source tree")
	}
	runWithFaults(t, servertest.Options{Voters: 3, Observers: 1, Panics: true}, func(c *chaos) func(context.Context) {
		binary, err := os.Executable()
		c.must(err)
		for _, m := range c.Members {
			m.Program = servertest.TroupeAt(binary)
			m.Set("failover.holdClients=60000")
		}
		return c.panicInEachActor
	})
}

// runningKinds returns the members that run each kind of actor. It omits the kinds that may have stopped by the time of their panic.
func (c *chaos) runningKinds(ctx context.Context) map[string][]*servertest.Member {
	hosts := map[string][]*servertest.Member{}
	for _, m := range c.Members {
		var kinds []string
		c.must(callPanicSocket(ctx, m, "", &kinds))
		for _, kind := range kinds {
			if kind != "call" && kind != "syncsender" {
				hosts[kind] = append(hosts[kind], m)
			}
		}
	}
	return hosts
}

func (c *chaos) panicInEachActor(ctx context.Context) {
	bystanders, stops := map[*servertest.Member]*bystander{}, map[*servertest.Member]int{}
	for _, m := range c.Members {
		bystanders[m] = c.newBystander(ctx, m)
	}
	kinds := slices.Sorted(maps.Keys(c.runningKinds(ctx)))
	c.rng.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
	for _, kind := range kinds {
		hosts := c.runningKinds(ctx)[kind]
		victim := hosts[c.rng.IntN(len(hosts))]
		what := fmt.Sprintf("panic in %s on %v (%s)", kind, victim, victim.Mode())
		c.kinds["panic in "+kind]++
		c.faults = append(c.faults, fmt.Sprintf("  %9.4f %s", c.recorder.Now().Seconds(), what))
		var fate servertest.Fate
		exits := kind == "peer" || kind == "peerdisk"
		if err := callPanicSocket(ctx, victim, kind, &fate); !exits {
			c.must(err)
		} else if stops[victim] = 0; victim.AwaitExit() == nil {
			c.t.Errorf("%s: the process exited with code 0", what)
		}
		if fate == servertest.Stopped && !exits {
			if stops[victim]++; stops[victim]%5 == 0 { // a sixth failure of the pipeline within a minute would end the process
				victim.Stop()
			}
		}
		if !victim.Running() {
			c.AwaitServing() // a new process in the new leader's quorum has lost the session moves, which would cost all clients
		}
		c.mend()
		servertest.Await(c.t, "a write after a "+what, func() error {
			_, err := bystanders[victim].Set(ctx, "/", nil, -1)
			return err
		})
		c.AwaitServing()
		bystanders[victim].Abandon()
		bystanders[victim] = c.newBystander(ctx, victim)
		for m, b := range bystanders {
			if _, err := b.Exists(ctx, "/"); err != nil || b.losses.Swap(0) > 0 {
				c.t.Errorf("F3: a client of %v lost its connection after a %s (%v)", m, what, err)
			}
		}
	}
}
