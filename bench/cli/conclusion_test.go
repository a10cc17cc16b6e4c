//go:build full && unix

package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/server/servertest"
)

const plantedDelay = 40 * time.Millisecond

const plantedWorkload = `name: planted
tree: {keys: {children: 2, size: 10}}
clients: {writers: {count: 2}}
phases: [{name: write, duration: 1500ms, run: [{clients: writers, rate: 40, window: 2, mix: [{op: set, tree: keys}]}]}]
thresholds: [{op: set, max: 1us}]
`

// ending matches the last lines of a run.
var ending = regexp.MustCompile(`\nconclusion: (.+)\nevidence: .+\nnext: .+\n$`)

// Each kind of run must end with the planted cause, and name no other.
func TestPlantedCausesAreConcluded(t *testing.T) {
	if testing.Short() {
		t.Skip("each diagnosis takes a second")
	}
	t.Parallel()
	binary, workload := servertest.Binary(t), filepath.Join(t.TempDir(), "planted.yaml")
	if err := os.WriteFile(workload, []byte(plantedWorkload), 0o600); err != nil {
		t.Fatal(err)
	}
	const small = " -c 2 --keys 2 -d 1500ms --warmup 0s"
	kinds := map[string]string{
		"closed loop": "write" + small, "fixed rate": "write --rate 100 -w 4" + small, "latency": "latency --rate 40 -w 4" + small,
		"search":   "write --find-rate max=1us --rate 1" + small, // it misses its goal at the lowest rate, so it has two steps
		"workload": "run " + workload, "replay": "replay --root /planted " + recordWrites(t),
	}
	var all sync.WaitGroup // The cases mostly wait, so they do not need a CPU each.
	defer all.Wait()
	for cause, subject := range map[string]string{
		"generator": "the load generator", "link": "the bandwidth of the network", "disk": "a server's disk", "stage": "a slow stage",
		"limit": "a client limit", "paused": "pauses of a server", "followers": "slow followers",
	} {
		test := func(t *testing.T) {
			address := plant(t, cause)
			for kind, line := range kinds {
				want := " by " + subject + "."
				if cause == "link" && kind == "replay" { // its client library hides partial replies
					want = " by the network or by a queue in the server; the evidence cannot separate them."
				}
				servertest.Await(t, kind+" is limited"+want, func() error { // An overloaded machine is a limit too.
					out, stderr := runProcess(t, binary, line+" -q -s "+address, cause == "generator")
					end := ending.FindStringSubmatch(out)
					if end == nil || !strings.HasSuffix(end[1], want) || strings.Contains(strings.TrimSuffix(out, end[0])+stderr, "limited by") {
						return fmt.Errorf("unexpected output:\n%s%s", out, stderr)
					}
					return nil
				})
			}
		}
		all.Go(func() { t.Run(cause, test) })
	}
}

// plant starts servers with a fault, and returns the address for the load.
func plant(t *testing.T, cause string) string {
	switch cause {
	case "disk":
		m := servertest.Start(t, servertest.Options{Faults: true}).Members[0]
		m.Disk().Slow(plantedDelay)
		return m.Address()
	case "followers":
		e := servertest.Start(t, servertest.Options{
			Faults: true, Voters: 3, Keys: servertest.Keys("syncLimit=600", "failover.leaderTimeout=0"), // the leader must stay
		})
		for _, m := range e.Running(e.Leader()) {
			m.Disk().Slow(plantedDelay)
		}
		return e.Leader().Address()
	case "link":
		return narrowLink(t, servertest.Standalone(t, "admin.viewers=ip:127.0.0.1").Address())
	case "stage":
		stages := stageThat(custom.BeforePrep, func(*custom.Item) { <-time.After(plantedDelay) })
		return servertest.Start(t, servertest.Options{Stages: stages}).ConnectString()
	case "paused":
		m := servertest.Start(t, servertest.Options{Program: servertest.Troupe(t)}).Members[0]
		t.Cleanup(stutter(m.Signal))
		return m.Address()
	}
	m := servertest.Standalone(t)
	if cause == "limit" {
		for _, path := range []string{"/bench", "/planted"} {
			m.HTTP(http.MethodPost, "/limits", `{"action":"add","path":"`+path+`","rate":10}`)
		}
	}
	return m.Address()
}

// stutter suspends a process for most of the time, until stop is called.
func stutter(signal func(os.Signal)) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var done sync.WaitGroup
	done.Go(func() {
		for ctx.Err() == nil {
			<-time.After(250 * time.Millisecond)
			signal(syscall.SIGSTOP)
			<-time.After(550 * time.Millisecond)
			signal(syscall.SIGCONT)
		}
	})
	return func() {
		cancel()
		done.Wait()
	}
}

func runProcess(t *testing.T, binary, line string, paused bool) (stdout, stderr string) {
	var out, errs strings.Builder
	c := exec.CommandContext(t.Context(), binary, strings.Fields("bench "+line)...)
	c.Stdout, c.Stderr = &out, &errs
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	if paused {
		defer stutter(func(s os.Signal) { _ = c.Process.Signal(s) })()
	}
	_ = c.Wait() // most of the runs miss their goals
	return out.String(), errs.String()
}

// narrowLink returns the address of a proxy that passes about 1 kB of replies per second on each connection, except for HTTP.
func narrowLink(t *testing.T, server string) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	forward := func(client net.Conn) {
		defer client.Close()
		upstream, err := net.Dial("tcp", server)
		if err != nil {
			return
		}
		go func() {
			_, _ = io.Copy(upstream, client)
			_ = upstream.Close()
		}()
		var passed bytes.Buffer
		for packet := make([]byte, 17); ; <-time.After(15 * time.Millisecond) {
			n, err := upstream.Read(packet)
			_, _ = client.Write(packet[:n])
			passed.Write(packet[:n])
			if err != nil || bytes.Contains(passed.Bytes(), []byte("HTTP/")) {
				_, _ = io.Copy(client, upstream)
				return
			}
		}
	}
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			go forward(client)
		}
	}()
	return listener.Addr().String()
}

// recordWrites returns a recording of 40 writes in about a second.
func recordWrites(t *testing.T) string {
	file := filepath.Join(t.TempDir(), "traffic.jsonl")
	proxy, _, stop := startRecorder(t, io.Discard, file, servertest.Standalone(t).Address())
	_, _ = execute(strings.Fields("write -c 1 --keys 1 --rate 30 -n 40 -s " + proxy)...) // it may miss its rate
	if _, err := stop(); err != nil {
		t.Fatal(err)
	}
	return file
}

// Polling must not take a connection that the load needs. A search opens its sessions first, and polls regardless.
func TestDiagnosisLeavesTheLastConnection(t *testing.T) {
	t.Parallel()
	for _, key := range []string{"maxClientCnxns=8", "maxCnxns=8"} {
		address := servertest.Standalone(t, key).Address()
		for line, polled := range map[string]bool{"read -c 7": true, "read -c 8": false, "read -c 8 --find-rate max=1us": true} {
			servertest.Await(t, key+": "+line, func() error { // the connections of the previous run may still be closing
				out, err := execute(strings.Fields(line + " --rate 20 --keys 2 -d 600ms --warmup 0s --json - -q -s " + address)...)
				if !strings.Contains(out, `"conclusion"`) || strings.Contains(out, `"bottlenecks"`) != polled {
					return errors.Join(err, errors.New(out))
				}
				return nil
			})
		}
	}
}

// The proxy keeps the server from recognizing the local user, who therefore has no role.
func TestConclusionNamesTheMissingRole(t *testing.T) {
	t.Parallel()
	proxy := servertest.NewProxy(t, servertest.Standalone(t).Address())
	proxy.Slow(plantedDelay)
	servertest.Await(t, "the advice names the role", func() error { // An overloaded machine is a limit too.
		out, err := execute(strings.Fields("write -c 1 --keys 1 --find-rate max=1us --rate 1 -d 600ms -q -s " + proxy.Address())...)
		if !strings.Contains(out, "with the role viewer") || !strings.Contains(out, "Mbit/s") {
			return errors.Join(err, errors.New(out))
		}
		return nil
	})
}

// Through a tunnel, the leader's own address may belong to an unrelated server, which must not receive the credentials.
func TestDiagnosisContactsTheLeaderOnlyWithoutATunnel(t *testing.T) {
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Keys: servertest.Keys("admin.viewers=ip:127.0.0.1")})
	follower := e.Follower().Address()
	for address, want := range map[string]int{follower: 2, servertest.NewProxy(t, follower).Address(): 1} {
		servertest.Await(t, fmt.Sprint(want, " servers are polled"), func() error { // on an overloaded machine, a poll can time out
			out, err := execute(strings.Fields("read -c 1 --rate 20 --keys 2 -d 600ms --warmup 0s --json - -q -s " + address)...)
			if strings.Count(out, `"reason"`) != want {
				return errors.Join(err, errors.New(out))
			}
			return nil
		})
	}
}
