package chaos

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
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/servertest"
)

// faultSocket is the Unix socket in a member's directory that takes one faultRequest per connection, as JSON.
const faultSocket = "fault.sock"

// faultRequest injects a fault into a server. The response to a panic is the fate of the actor. Any other response lists the kinds of the
// running actors.
type faultRequest struct {
	Panic      string        // the kind of actor that panics, or ""
	FsyncDelay time.Duration // needs the flag slowDiskFlag
}

// slowDiskFlag must be the server's last argument. It is optional because a server writes its dynamic configuration only to a real disk.
const slowDiskFlag = "--slow-disk"

// useFaultServer makes the members run the test binary, which is a server with a faultSocket.
func (e *ensemble) useFaultServer(flags ...string) {
	binary, err := os.Executable()
	e.must(err)
	for _, m := range e.Members {
		m.Program, m.Flags = servertest.TroupeAt(binary), flags
	}
}

// serveWithFaults runs the test binary as a server, and returns its exit code.
func serveWithFaults(configFile string) int {
	var injector servertest.PanicInjector
	slowDisk := &servertest.Disk{FS: disk.OSFS{}}
	_ = os.Remove(faultSocket) // of the previous process
	listener, listenErr := net.Listen("unix", faultSocket)
	conf, warnings, err := config.Load(configFile, nil, nil)
	if err = errors.Join(err, listenErr); err == nil {
		go serveFaultRequests(listener, &injector, slowDisk)
		o := server.Options{Config: conf, Wrap: injector.Wrap, Log: zerolog.New(os.Stderr).Level(zerolog.InfoLevel).With().Timestamp().Logger()}
		if os.Args[len(os.Args)-1] == slowDiskFlag {
			o.FS = slowDisk
		}
		err = server.Serve(o, warnings, func(io.Writer, *server.Server) {})
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
	return server.ExitCode(err)
}

func serveFaultRequests(listener net.Listener, injector *servertest.PanicInjector, slowDisk *servertest.Disk) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		var request faultRequest
		var response any = injector.Kinds()
		if json.NewDecoder(conn).Decode(&request) == nil && request.Panic != "" {
			response = <-injector.Arm(request.Panic)
		}
		slowDisk.Slow(request.FsyncDelay)
		_ = json.NewEncoder(conn).Encode(response)
		conn.Close()
	}
}

func callFaultSocket(ctx context.Context, m *servertest.Member, request faultRequest, response any) error {
	conn, err := new(net.Dialer).DialContext(ctx, "unix", filepath.Join(m.Dir(), faultSocket))
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	return errors.Join(json.NewEncoder(conn).Encode(request), json.NewDecoder(conn).Decode(response))
}

// bystander is a client that stays with one member and counts its lost connections.
type bystander struct {
	*client.Client
	losses atomic.Int64
}

func (e *ensemble) newBystander(ctx context.Context, m *servertest.Member, timeout time.Duration) *bystander {
	b := &bystander{}
	o := client.Options{Servers: []string{m.Address()}, Timeout: timeout}
	o.Hooks.State = func(s client.State) {
		if s == client.StateDisconnected {
			b.losses.Add(1)
		}
	}
	var err error
	b.Client, err = e.connect(ctx, o)
	e.must(err)
	e.t.Cleanup(b.Abandon)
	return b
}

// TestPanicChaos makes each kind of actor panic on a random member, in random order, while the clients of TestChaos work.
func TestPanicChaos(t *testing.T) {
	if !strict() || *binaryFlag != "" || sized(true, false) {
		t.Skip("needs -long, and the servers of this source tree")
	}
	runWithFaults(t, servertest.Options{Voters: 3, Observers: 1, Panics: true}, func(c *chaos) func(context.Context) {
		c.useFaultServer()
		for _, m := range c.Members {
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
		c.must(callFaultSocket(ctx, m, faultRequest{}, &kinds))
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
		bystanders[m] = c.newBystander(ctx, m, keptTimeout)
	}
	kinds := slices.Sorted(maps.Keys(c.runningKinds(ctx)))
	c.rng.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
	for _, kind := range kinds {
		hosts := c.runningKinds(ctx)[kind]
		victim := hosts[c.rng.IntN(len(hosts))]
		what := fmt.Sprintf("panic in %s on %v (%s)", kind, victim, victim.Mode())
		c.kinds["panic in "+kind]++
		c.faults = append(c.faults, fmt.Sprintf("  %9.4f %s", c.recorder.Now().Seconds(), what))
		logged := map[*servertest.Member]int{}
		for _, m := range c.Members {
			logged[m] = len(m.Log())
		}
		var fate servertest.Fate
		exits := kind == "peer" || kind == "peerdisk"
		if err := callFaultSocket(ctx, victim, faultRequest{Panic: kind}, &fate); !exits {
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
		bystanders[victim] = c.newBystander(ctx, victim, keptTimeout)
		for m, b := range bystanders {
			if _, err := b.Exists(ctx, "/"); err != nil || b.losses.Swap(0) > 0 {
				c.t.Errorf("F3: a client of %v lost its connection after a %s (%v); its log:\n%s", m, what, err, m.Log()[logged[m]:])
			}
		}
	}
}
