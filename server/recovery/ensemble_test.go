package recovery_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/connect/adminport"
	"github.com/troupekeeper/troupe/server/recovery"
)

// testTimeout is the timeout for a whole test, including all server starts and elections on a real disk.
const testTimeout = 2 * time.Minute

// ensemble is an embedded ensemble on a real disk, so that a server can lose its data directory.
type ensemble struct {
	*server.Embedded
	t   *testing.T
	ctx context.Context
	dir string
	log *lines
}

// lines collects the servers' log output.
type lines struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *lines) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(line)
}

func (l *lines) count(text string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(l.text.String(), text)
}

func newEnsemble(t *testing.T, servers int, keys map[string]string) *ensemble {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	t.Cleanup(cancel)
	e := &ensemble{t: t, ctx: ctx, dir: t.TempDir(), log: &lines{}}
	var err error
	log := zerolog.New(e.log).Level(zerolog.InfoLevel)
	e.Embedded, err = server.Embed(ctx, server.EmbedOptions{Servers: servers, Dir: e.dir, Keys: keys, Log: log})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		e.Stop()
		if t.Failed() {
			t.Log(e.log.text.String())
		}
	})
	return e
}

func (e *ensemble) eventually(what string, holds func() bool) {
	e.t.Helper()
	poll := time.NewTicker(5 * time.Millisecond)
	defer poll.Stop()
	for !holds() {
		select {
		case <-poll.C:
		case <-e.ctx.Done():
			e.t.Fatalf("waited in vain: %s", what)
		}
	}
}

func (e *ensemble) port(n int) *adminport.Port {
	e.t.Helper()
	p, err := adminport.Find(e.ctx, adminport.Options{Admin: e.Server(n).AdminAddress(), HTTP: http.DefaultClient})
	if err != nil {
		e.t.Fatal(err)
	}
	return p
}

// recover runs a recovery through a survivor, as an operator would.
func (e *ensemble) recover(n int) (r recovery.Report) {
	e.t.Helper()
	e.eventually("a recovery is possible", func() bool {
		if err := e.port(n).Get(e.ctx, "/recovery", nil, &r); err != nil {
			e.t.Fatal(err)
		}
		return r.Possible
	})
	if err := e.port(n).Post(e.ctx, "/recovery", url.Values{"agreed": {r.Fingerprint()}}, &r); err != nil {
		e.t.Fatal(err)
	}
	return r
}

// members returns the voters in the configuration that a client reads.
func (e *ensemble) members(c *client.Client) (voters []messages.ServerID) {
	text, _, err := c.Config(e.ctx, false)
	if err != nil {
		return nil
	}
	m, _ := messages.ParseMembership(string(text))
	return m.Voters()
}

func (e *ensemble) connect(servers ...int) *client.Client {
	e.t.Helper()
	o := client.Options{KeepSession: true}
	for _, n := range servers {
		o.Servers = append(o.Servers, e.Address(n))
	}
	c, err := client.Connect(e.ctx, o)
	if err != nil {
		e.t.Fatal(err)
	}
	e.t.Cleanup(func() { _ = c.Close() })
	return c
}

// startAsync starts servers without waiting for them to serve. The returned function stops them.
func (e *ensemble) startAsync(servers ...int) (stop func()) {
	ctx, cancel := context.WithCancel(e.ctx)
	var all sync.WaitGroup
	for _, n := range servers {
		all.Go(func() { _ = e.StartServer(ctx, n) })
	}
	e.eventually("the servers run", func() bool {
		return !slices.ContainsFunc(servers, func(n int) bool { return e.Server(n) == nil })
	})
	return func() {
		cancel()
		all.Wait()
		for _, n := range servers {
			e.StopServer(n)
		}
	}
}

// TestMajorityLost loses three of five servers during writes. The survivors continue with the newest data among them and keep their
// client sessions. The lost servers are rejected with their old data, and rejoin once it is removed.
func TestMajorityLost(t *testing.T) {
	e := newEnsemble(t, 5, nil)
	c := e.connect(1, 2, 3, 4, 5)
	if _, err := c.Create(e.ctx, "/mine", nil, client.Ephemeral); err != nil {
		t.Fatal(err)
	}
	write := func(from, to int) {
		t.Helper()
		for i := from; i < to; i++ {
			path := "/n" + strconv.Itoa(i)
			e.eventually("a write", func() bool {
				_, err := c.Create(e.ctx, path, nil, client.Persistent)
				return err == nil || strings.Contains(err.Error(), "exists")
			})
		}
	}
	write(0, 50)
	lost := []int{3, 4, 5}
	for _, n := range lost {
		e.StopServer(n)
	}
	r := e.recover(1)
	if r.Missing == "" || len(r.Servers) != 5 || r.Servers[2].State != recovery.Lost || r.Servers[2].LastHeard == nil || !r.Servers[1].Stays {
		t.Errorf("the report is %+v", r)
	}
	write(50, 100)
	for i := range 100 {
		if _, err := c.Exists(e.ctx, fmt.Sprintf("/n%d", i)); err != nil {
			t.Errorf("/n%d is gone: %v", i, err)
		}
	}
	if _, err := c.Exists(e.ctx, "/mine"); err != nil {
		t.Errorf("the session is the same, and its ephemeral is gone: %v", err)
	}
	if z := c.LastZxid(); z.Epoch() <= r.Epoch {
		t.Errorf("the last zxid is %v, the recovery began epoch %d", z, r.Epoch)
	}

	stop := e.startAsync(lost...)
	e.eventually("the lost servers are kept out", func() bool {
		return e.log.count("without this server, whose data") >= 3
	})
	for _, n := range lost {
		if _, serves := e.Server(n).Serving(); serves {
			t.Errorf("server %d serves with data of before the recovery", n)
		}
	}
	stop()
	write(100, 110)

	for _, n := range lost {
		if err := os.RemoveAll(filepath.Join(e.dir, strconv.Itoa(n), "troupe")); err != nil {
			t.Fatal(err)
		}
		if err := e.StartServer(e.ctx, n); err != nil {
			t.Fatal(err)
		}
	}
	e.eventually("five servers vote", func() bool { return len(e.members(c)) == 5 })
	e.StopServer(1) // the survivors are no longer needed
	e.StopServer(2)
	write(110, 120)
	if _, err := c.Exists(e.ctx, "/n0"); err != nil {
		t.Errorf("/n0 is gone: %v", err)
	}
}

// TestStoppedSurvivor stores a recovery order in a stopped server's data directory and checks that the next start executes it.
func TestStoppedSurvivor(t *testing.T) {
	e := newEnsemble(t, 3, map[string]string{"reconfigEnabled": "true"})
	c := e.connect(1)
	e.StopServer(2) // now every quorum includes the survivor
	e.eventually("a write", func() bool {
		_, err := c.Create(e.ctx, "/kept", []byte("x"), client.Persistent)
		return err == nil || strings.Contains(err.Error(), "exists")
	})
	inspect := func() (*persistence.Stopped, error) {
		return persistence.Inspect(disk.OSFS{}, filepath.Join(e.dir, "1"), "", func(text string) { t.Log(text) })
	}
	if _, err := inspect(); err == nil || !strings.Contains(err.Error(), "is running") {
		t.Errorf("the folder of a server that runs: %v", err)
	}
	e.StopServer(1)
	e.StopServer(3)
	f, err := inspect()
	if err != nil {
		t.Fatal(err)
	}
	r, order := recovery.Decide([]recovery.State{recovery.StateOf(1, f)}, time.Now().UnixMilli())
	if order == nil || r.Servers[0].LastTime == nil {
		t.Fatalf("the report is %+v", r)
	}
	for range 2 { // the command may be interrupted and run again
		if err := f.OrderRecovery(order); err != nil {
			t.Fatal(err)
		}
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := e.StartServer(e.ctx, 1); err != nil {
			t.Fatal(err)
		}
		c := e.connect(1)
		if data, _, err := c.Get(e.ctx, "/kept"); err != nil || string(data) != "x" || len(e.members(c)) != 1 {
			t.Errorf("/kept is %q, %v; the members are %v", data, err, e.members(c))
		}
		e.StopServer(1)
	}
}

// order stores a recovery order in a stopped server's directory and returns the directory, still open.
func (e *ensemble) order(n int) *persistence.Stopped {
	e.t.Helper()
	f, err := persistence.Inspect(disk.OSFS{}, filepath.Join(e.dir, strconv.Itoa(n)), "", func(text string) { e.t.Log(text) })
	if err != nil {
		e.t.Fatal(err)
	}
	r, order := recovery.Decide([]recovery.State{recovery.StateOf(messages.ServerID(n), f)}, time.Now().UnixMilli())
	if order == nil {
		e.t.Fatalf("the report is %+v", r)
	}
	if err := f.OrderRecovery(order); err != nil {
		e.t.Fatal(err)
	}
	return f
}

// TestStoredOrder checks that an order can be withdrawn, and that it does not run while the other members have a leader.
func TestStoredOrder(t *testing.T) {
	e := newEnsemble(t, 3, map[string]string{"reconfigEnabled": "true"})
	if _, err := e.connect(1).Create(e.ctx, "/kept", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	e.StopServer(1)
	f := e.order(1)
	for _, want := range []bool{true, false} {
		if found, err := f.WithdrawRecovery(); found != want || err != nil {
			t.Errorf("withdrawing found an order: %v, %v; want %v", found, err, want)
		}
	}
	if err := errors.Join(f.Close(), e.order(1).Close(), e.StartServer(e.ctx, 1)); err != nil {
		t.Fatal(err)
	}
	e.eventually("the order is gone", func() bool {
		_, err := os.Stat(filepath.Join(e.dir, "1", "troupe", persistence.RecoveryFile))
		return errors.Is(err, os.ErrNotExist)
	})
	if voters := e.members(e.connect(1)); len(voters) != 3 {
		t.Errorf("the voters are %v", voters)
	}
}
