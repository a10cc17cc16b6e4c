//go:build linux

package proceduretest

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// secured is an ensemble that troupe init has written: TLS only, with required logins and a join token.
type secured struct {
	t           *testing.T
	binary, dir string
	running     map[string]*cmdtest.Process // by host
}

func TestProceduresOnAnEnsembleFromInit(t *testing.T) {
	if !*longFlag {
		t.Skip("starts many processes: pass -long")
	}
	t.Parallel()
	e := &secured{t: t, binary: *binaryFlag, dir: filepath.Join(t.TempDir(), "ensemble"), running: map[string]*cmdtest.Process{}}
	if e.binary == "" {
		e.binary = servertest.Binary(t)
	}
	const a, b, c, d = "127.0.48.1", "127.0.48.2", "127.0.48.3", "127.0.48.4"
	if r := cmdtest.Command(t, e.binary, append([]string{"init", a, b, c, "--out", e.dir}, portFlags(t)...)...).Run(); r.Code != 0 {
		t.Fatal(r)
	}
	e.must("serve", "--check", e.path(a, "zoo.cfg"))
	e.start(a, b, c)
	e.awaitVoters(3)
	e.must("cli", "create", "/app", "saved")

	t.Log("backup and restore")
	backup := e.path("saved.backup")
	e.must("backup", "save", backup)
	e.must("cli", "set", "/app", "changed")
	e.must("backup", "restore", backup, "--yes")
	e.awaitVoters(3)

	t.Log("leadership transfer and rolling restart")
	e.await("cli", "move-leader", "2")
	e.await("cli", "move-leader", "1")
	e.must("roll", "--yes")
	e.awaitVoters(3)
	store := e.path(b, "member.pem")
	e.check(os.Rename(store, store+".away"))
	if r := e.run("roll", "--yes"); r.Code == 0 || !strings.Contains(r.Output, "member.pem") {
		t.Fatalf("a roll with a missing keystore was not refused: %v", r)
	}
	e.check(os.Rename(store+".away", store))
	e.awaitVoters(3)

	t.Log("a lost disk")
	e.lose(b)
	e.start(b)
	e.awaitVoters(3)

	t.Log("a new ensemble from the backup")
	e.lose(a, b, c)
	for _, host := range []string{a, b, c} {
		e.running[host] = cmdtest.Command(t, e.binary, "serve", "--restore", backup, e.path(host, "zoo.cfg")).Start()
	}
	e.awaitVoters(3)

	t.Log("a new member replaces a lost one")
	e.kill(c)
	if r := e.run("status"); !strings.Contains(r.Stdout, c+":") {
		t.Errorf("the status does not name the address of the lost member: %v", r)
	}
	e.must("init", d, "--out", e.dir, "--add")
	e.start(d)
	e.await("leave", c, "--yes")
	e.awaitVoters(3)

	e.loseQuorums(a, b, d)
}

// loseQuorums recovers an ensemble of three hosts from a running survivor and from a stopped one.
func (e *secured) loseQuorums(a, b, c string) {
	for _, stopped := range []bool{false, true} {
		e.t.Log("recovery; the survivor is stopped:", stopped)
		if e.lose(b, c); stopped {
			e.kill(a)
			e.must("recover", e.path(a, "zoo.cfg"), "--yes")
			e.start(a)
		} else {
			e.await("recover", "--yes")
		}
		e.awaitVoters(1)
		e.start(b, c)
		e.awaitVoters(3)
	}
}

// lose kills members and deletes their data.
func (e *secured) lose(hosts ...string) {
	e.kill(hosts...)
	for _, host := range hosts {
		e.check(os.RemoveAll(e.path(host, "data")))
	}
}

// portFlags returns the flags of init that select unused ports.
func portFlags(t *testing.T) (flags []string) {
	for _, name := range []string{"client", "quorum", "election", "admin", "metrics"} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = l.Close() }) // the open port keeps the system from assigning its number to a connection
		flags = append(flags, "--"+name+"-port", strconv.Itoa(l.Addr().(*net.TCPAddr).Port))
	}
	return flags
}

func (e *secured) path(names ...string) string { return filepath.Join(e.dir, filepath.Join(names...)) }

func (e *secured) check(err error) {
	e.t.Helper()
	if err != nil {
		e.t.Fatal(err)
	}
}

func (e *secured) start(hosts ...string) {
	for _, host := range hosts {
		e.running[host] = cmdtest.Command(e.t, e.binary, "serve", e.path(host, "zoo.cfg")).Start()
	}
}

func (e *secured) kill(hosts ...string) {
	for _, host := range hosts {
		e.running[host].Signal(syscall.SIGKILL)
		e.running[host].Wait()
		delete(e.running, host)
	}
}

// run runs a command as the first admin.
func (e *secured) run(args ...string) cmdtest.Result {
	return cmdtest.Command(e.t, "sh", slices.Concat([]string{"-c", `. "$0" && exec "$@"`, e.path("admin", "env"), e.binary}, args)...).Run()
}

func (e *secured) must(args ...string) {
	e.t.Helper()
	if r := e.run(args...); r.Code != 0 {
		e.t.Fatalf("%v: %v", args, r)
	}
}

// await repeats a command until it succeeds.
func (e *secured) await(args ...string) {
	e.t.Helper()
	servertest.Await(e.t, fmt.Sprint(args, " succeeds"), func() error {
		if r := e.run(args...); r.Code != 0 {
			return errors.New(r.Output)
		}
		return nil
	})
}

// awaitVoters waits until the ensemble has n voters, all in sync, and has the test's data.
func (e *secured) awaitVoters(n int) {
	e.t.Helper()
	servertest.Await(e.t, fmt.Sprint(n, " voters are in sync"), func() error {
		var status struct {
			Voters  int `json:"voters"`
			InSync  int `json:"voters_in_step"`
			Members []struct{}
		}
		r := e.run("status", "--json")
		if json.Unmarshal([]byte(r.Stdout), &status) != nil || status.Voters != n || status.InSync != n || len(status.Members) != n {
			return errors.New(r.Output)
		}
		return nil
	})
	if _, err := os.Stat(e.path("saved.backup")); err == nil {
		e.awaitValue()
	}
}

func (e *secured) awaitValue() {
	e.t.Helper()
	servertest.Await(e.t, "/app has the saved value", func() error {
		if r := e.run("cli", "get", "/app"); strings.TrimSpace(r.Stdout) != "saved" {
			return errors.New(r.Output)
		}
		return nil
	})
}
