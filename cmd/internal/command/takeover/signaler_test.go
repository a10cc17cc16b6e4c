//go:build full

package takeover

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

var zk2 = zkMember{ID: 2, Client: "zk2:2181", Peer: "zk2:2888", Votes: true}

func TestHook(t *testing.T) {
	var out bytes.Buffer
	h := newHook(`echo "$STEP $SIGNAL $MEMBER_ID $MEMBER_HOST $MEMBER_CLIENT"; test "$STEP" != kill`, &out)
	for _, step := range []Step{Freeze, Thaw} {
		if err := h.do(t.Context(), step, []zkMember{zk2}); err != nil {
			t.Error(err)
		}
	}
	if got := out.String(); got != "freeze STOP 2 zk2 zk2:2181\nthaw CONT 2 zk2 zk2:2181\n" || len(h.guards) != 0 {
		t.Errorf("%q, %d guards", got, len(h.guards))
	}
	const failed = "--hook failed to kill zk2:2181: exit status 1"
	if err := h.do(t.Context(), Kill, []zkMember{zk2}); err == nil || !strings.Contains(err.Error(), failed) {
		t.Errorf("a hook that fails: %v", err)
	}
	h = newHook("sleep 60 & wait", io.Discard)
	h.timeout = 50 * time.Millisecond
	if err := h.do(t.Context(), Kill, []zkMember{zk2}); err == nil || !strings.Contains(err.Error(), "timed out after 50ms") {
		t.Errorf("a hook that hangs: %v", err)
	}
}

// childFileEnv is the environment variable that names the output file of a child process, which freezes a member and is then killed.
const childFileEnv = "TAKEOVER_TEST_DIES"

// TestKilledWhileFrozen checks that no member stays frozen if the command dies.
func TestKilledWhileFrozen(t *testing.T) {
	if file := os.Getenv(childFileEnv); file != "" {
		h := newHook(`echo "$STEP $MEMBER_CLIENT" >>'`+file+`'`, io.Discard)
		fmt.Println(h.do(context.Background(), Freeze, []zkMember{zk2}))
		_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
	}
	file := filepath.Join(t.TempDir(), "did")
	r := cmdtest.Self(t, "-test.run=^TestKilledWhileFrozen$").Env(childFileEnv + "=" + file).Run()
	if r.Code == 0 || !strings.HasPrefix(r.Stdout, "<nil>") {
		t.Fatal(r)
	}
	servertest.Await(t, "the member is thawed", func() error {
		if did, _ := os.ReadFile(file); string(did) != "freeze zk2:2181\nthaw zk2:2181\n" {
			return errors.New(string(did))
		}
		return nil
	})
}

// TestProbe probes a server that responds, one that is frozen, and one that is down.
func TestProbe(t *testing.T) {
	listen := func() net.Listener {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		return l
	}
	well, frozen, gone := listen(), listen(), listen()
	gone.Close()
	go func() {
		for {
			c, err := well.Accept()
			if err != nil {
				return
			}
			_, _ = io.ReadFull(c, make([]byte, 4))
			_, _ = io.WriteString(c, "Zookeeper version: 3.8.4-9316c2a7a97e1666d8f4593f34dd6fc36ecc436c, built on 2024-02-12 22:16 UTC\n"+
				"Latency min/avg/max: 0/0.0/0\nZxid: 0x500000010\nMode: leader\nNode count: 5\n")
			c.Close()
		}
	}()
	for at, want := range map[string]Sight{
		well.Addr().String():   {Presence: Answers, Mode: "leader", Version: "3.8.4", Zxid: "0x500000010"},
		frozen.Addr().String(): {Presence: Silent},
		gone.Addr().String():   {Presence: Gone},
	} {
		want.Client = at
		timeout := time.Minute
		if want.Presence == Silent {
			timeout = fastProbeTimeout
		}
		ctx, cancel := context.WithTimeout(t.Context(), timeout)
		defer cancel()
		if got := probe(ctx, at); got != want {
			t.Errorf("%+v, want %+v", got, want)
		}
	}
}
