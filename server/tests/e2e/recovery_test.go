package e2e_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/recovery"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// recoverThrough runs a recovery through a survivor, as an operator would.
func recoverThrough(t *testing.T, m *servertest.Member) recovery.Report {
	t.Helper()
	r, err := attemptRecovery(t, m)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// attemptRecovery waits until the preview allows a recovery, and then confirms it and any loss.
func attemptRecovery(t *testing.T, m *servertest.Member) (r recovery.Report, err error) {
	t.Helper()
	ctx := servertest.Context(t)
	port, err := adminport.Find(ctx, adminport.Options{Admin: m.AdminAddress(), HTTP: http.DefaultClient})
	if err != nil {
		t.Fatal(err)
	}
	servertest.Eventually(t, "a recovery is possible", func() bool {
		if err := port.Get(ctx, "/recovery", url.Values{"accept_loss": {r.Loss}}, &r); err != nil {
			t.Fatal(err)
		}
		return r.Possible
	})
	return port.Call(ctx, recovery.Recover, recovery.Consent{Agreed: r.Agreed, AcceptedLoss: r.Loss})
}

// createRetrying creates a node, and retries while the ensemble has no leader.
func createRetrying(t *testing.T, c *client.Client, path string) {
	t.Helper()
	ctx := servertest.Context(t)
	servertest.Await(t, path+" is created", func() error {
		if _, err := c.Create(ctx, path, []byte("x"), client.Persistent); !errors.Is(err, client.ErrNodeExists) {
			return err
		}
		return nil
	})
}

// configuredVoters returns the voters in the configuration that a client reads.
func configuredVoters(t *testing.T, c *client.Client) (voters []messages.ServerID) {
	text, _, err := c.Config(servertest.Context(t), false)
	if err != nil {
		return nil
	}
	m, _ := messages.ParseMembership(string(text))
	return m.Voters()
}

// TestMajorityLost loses three of five servers during writes. The survivors continue with the newest data among them and keep their
// client sessions. The lost servers are rejected with their old data, and rejoin once it is removed.
func TestMajorityLost(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 5, OnDisk: true})
	c := e.Connect()
	if _, err := c.Create(t.Context(), "/mine", nil, client.Ephemeral); err != nil {
		t.Fatal(err)
	}
	write := func(from, to int) {
		t.Helper()
		for i := from; i < to; i++ {
			createRetrying(t, c, "/n"+strconv.Itoa(i))
		}
	}
	write(0, 50)
	lost := e.Members[2:]
	for _, m := range lost {
		m.Stop()
	}
	r := recoverThrough(t, e.Members[0])
	if r.Missing == "" || len(r.Servers) != 5 || r.Servers[2].State != recovery.Lost || r.Servers[2].LastHeard == nil || !r.Servers[1].Stays {
		t.Errorf("the report is %+v", r)
	}
	write(50, 100)
	for i := range 100 {
		if _, err := c.Exists(t.Context(), fmt.Sprintf("/n%d", i)); err != nil {
			t.Errorf("/n%d is gone: %v", i, err)
		}
	}
	if _, err := c.Exists(t.Context(), "/mine"); err != nil {
		t.Errorf("the session is the same, and its ephemeral is gone: %v", err)
	}
	if z := c.LastZxid(); z.Epoch() <= r.Epoch {
		t.Errorf("the last zxid is %v, the recovery began epoch %d", z, r.Epoch)
	}

	for _, m := range lost {
		m.Start()
	}
	for _, m := range lost {
		m.AwaitLog("without this server, whose data")
		if m.Mode() != "" {
			t.Errorf("%v serves with data from before the recovery", m)
		}
	}
	for _, m := range lost {
		m.Stop()
	}
	write(100, 110)

	for _, m := range lost {
		if err := os.RemoveAll(filepath.Join(m.DataDir(), "troupe")); err != nil {
			t.Fatal(err)
		}
		m.Restart()
	}
	servertest.Eventually(t, "five servers vote", func() bool { return len(configuredVoters(t, c)) == 5 })
	e.Members[0].Stop() // the survivors are no longer needed
	e.Members[1].Stop()
	write(110, 120)
	if _, err := c.Exists(t.Context(), "/n0"); err != nil {
		t.Errorf("/n0 is gone: %v", err)
	}
}

// A majority whose files may return must give up its votes before another member's data is recovered.
func TestRecoveryFencesMembersInDoubt(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, OnDisk: true})
	survivor := e.Members[0]
	createRetrying(t, survivor.Connect(), "/kept")
	e.StopAll()
	for _, m := range e.Members[1:] {
		if err := os.RemoveAll(filepath.Join(m.DataDir(), "troupe", "log")); err != nil {
			t.Fatal(err)
		}
		m.Start()
		m.AwaitLog("cannot load its files")
	}
	survivor.Start()

	blocker := filepath.Join(e.Members[2].DataDir(), "troupe", "unsynced"+disk.TempSuffix)
	if err := os.MkdirAll(filepath.Join(blocker, "child"), 0o700); err != nil {
		t.Fatal(err)
	}
	if _, err := attemptRecovery(t, survivor); err == nil || !strings.Contains(err.Error(), "server 3 has not given up its vote") {
		t.Fatalf("the recovery returned %v although server 3 cannot record the fence", err)
	}
	if err := os.RemoveAll(blocker); err != nil {
		t.Fatal(err)
	}
	recoverThrough(t, e.Members[2]) // it fences itself too
	e.AwaitServing()
	if _, err := e.Members[2].Connect().Exists(t.Context(), "/kept"); err != nil {
		t.Error(err)
	}
}

// Survivors that have all lost the ensemble's id get a new one. The member that they have given up must not stop them when it returns.
func TestRecoveryWithoutIdentities(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, OnDisk: true})
	first, lost := e.Members[0], e.Members[2]
	createRetrying(t, lost.Connect(), "/kept")
	lost.AwaitLog("stored the ensemble id")
	e.StopAll()
	for _, m := range e.Members[:2] {
		if err := os.WriteFile(filepath.Join(m.DataDir(), "troupe", persistence.IdentityFile), []byte("damaged\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		m.Start()
		m.AwaitLog("cannot load its files")
	}
	recoverThrough(t, first)
	c := first.Connect()
	servertest.Eventually(t, "both survivors vote", func() bool { return len(configuredVoters(t, c)) == 2 })

	lost.Start()
	first.AwaitLog("ensemble id mismatch")
	createRetrying(t, c, "/kept/later")
}

// TestStoppedSurvivor stores a recovery order in a stopped server's data directory and checks that the next start executes it.
func TestStoppedSurvivor(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, OnDisk: true, Keys: servertest.Keys("reconfigEnabled=true")})
	survivor := e.Members[0]
	c := survivor.Connect()
	e.Members[1].Stop() // now every quorum includes the survivor
	createRetrying(t, c, "/kept")
	inspect := func() (*persistence.Stopped, error) {
		return persistence.Inspect(disk.OSFS{}, survivor.DataDir(), "", func(text string) { t.Log(text) })
	}
	if _, err := inspect(); err == nil || !strings.Contains(err.Error(), "is running") {
		t.Errorf("the folder of a server that runs: %v", err)
	}
	survivor.Stop()
	e.Members[2].Stop()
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
		survivor.Restart()
		c := survivor.Connect()
		if data, _, err := c.Get(t.Context(), "/kept"); err != nil || string(data) != "x" || len(configuredVoters(t, c)) != 1 {
			t.Errorf("/kept is %q, %v; the members are %v", data, err, configuredVoters(t, c))
		}
		survivor.Stop()
	}
}

// storeOrder stores a recovery order in a stopped server's directory and returns the directory, still open.
func storeOrder(t *testing.T, m *servertest.Member) *persistence.Stopped {
	t.Helper()
	f, err := persistence.Inspect(disk.OSFS{}, m.DataDir(), "", func(text string) { t.Log(text) })
	if err != nil {
		t.Fatal(err)
	}
	r, order := recovery.Decide([]recovery.State{recovery.StateOf(messages.ServerID(m.ID), f)}, time.Now().UnixMilli())
	if order == nil {
		t.Fatalf("the report is %+v", r)
	}
	if err := f.OrderRecovery(order); err != nil {
		t.Fatal(err)
	}
	return f
}

// TestStoredOrder checks that an order can be withdrawn, and that it does not run while the other members have a leader.
func TestStoredOrder(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, OnDisk: true, Keys: servertest.Keys("reconfigEnabled=true")})
	survivor := e.Members[0]
	if _, err := survivor.Connect().Create(t.Context(), "/kept", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	survivor.Stop()
	f := storeOrder(t, survivor)
	for _, want := range []bool{true, false} {
		if found, err := f.WithdrawRecovery(); found != want || err != nil {
			t.Errorf("withdrawing found an order: %v, %v; want %v", found, err, want)
		}
	}
	if err := errors.Join(f.Close(), storeOrder(t, survivor).Close()); err != nil {
		t.Fatal(err)
	}
	e.Leader() // the others may have to replace the stopped member as leader
	survivor.Restart()
	servertest.Eventually(t, "the order is gone", func() bool {
		_, err := os.Stat(filepath.Join(survivor.DataDir(), "troupe", persistence.RecoveryFile))
		return errors.Is(err, os.ErrNotExist)
	})
	if voters := configuredVoters(t, survivor.Connect()); len(voters) != 3 {
		t.Errorf("the voters are %v", voters)
	}
}

// TestRecoveryBringsBackExcludedMembers starts one member with a copy of another member's data directory, and one with a directory that
// has been replaced. Two more members are lost, so no election can succeed.
func TestRecoveryBringsBackExcludedMembers(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 5, OnDisk: true})
	data := func(i int) string { return filepath.Join(e.Members[i].DataDir(), "troupe") }
	replaced := filepath.Join(t.TempDir(), "replaced")
	e.Members[2].Stop()
	if err := os.Rename(data(2), replaced); err != nil {
		t.Fatal(err)
	}
	e.Members[2].Restart()
	createRetrying(t, e.Members[0].Connect(), "/kept")
	e.StopAll()
	if err := errors.Join(os.RemoveAll(data(1)), os.CopyFS(data(1), os.DirFS(data(0))), os.RemoveAll(data(2)),
		os.Rename(replaced, data(2))); err != nil {
		t.Fatal(err)
	}
	for _, m := range e.Members[:3] {
		m.Start()
	}
	e.Members[2].AwaitLog("was replaced by")
	servertest.Eventually(t, "the report has the data of three members", func() bool {
		var r recovery.Report
		_ = json.Unmarshal([]byte(e.Members[0].HTTP("GET", "/recovery", "").Body), &r) // the result shows a failure
		return r.Possible && r.Servers[1].LastZxid != "" && r.Servers[2].LastZxid != ""
	})
	recoverThrough(t, e.Members[0])
	c := e.Members[2].Connect()
	servertest.Eventually(t, "three servers vote", func() bool { return len(configuredVoters(t, c)) == 3 })
	if _, err := c.Exists(t.Context(), "/kept"); err != nil {
		t.Error(err)
	}
}
