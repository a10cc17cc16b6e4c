package server

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/call"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/members"
)

// memberOfRelease returns the election address of a member that reports a release. The releases "down" and "hung" never respond.
func memberOfRelease(t *testing.T, id messages.ServerID, release string) string {
	t.Helper()
	network := link.NewTCP(link.DefaultTCPOptions())
	acceptor, err := network.Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	switch release {
	case "down":
		defer acceptor.Close()
		return acceptor.Addr()
	case "hung":
		t.Cleanup(func() { acceptor.Close() })
		return acceptor.Addr()
	}
	loops, stop := engine.NewLoops(0)
	t.Cleanup(stop)
	rt := engine.NewRuntime(engine.World{
		Clock: engine.RealClock(), Random: rand.Reader, Dispatchers: loops, Log: zerolog.Nop(), Fatal: func(err error) { t.Error(err) },
	})
	calls := members.New(members.Options{Self: id})
	members.HandleJSON(calls, "status", func(context.Context, struct{}) (map[string]any, error) {
		return map[string]any{"id": id, "release": release}, nil
	})
	root := rt.System.Root
	self := link.Identity{ID: id, Incarnation: 1}
	pid := root.Spawn(call.NewActor(rt, call.Options{Self: self, Network: network, Accept: calls.Accept}))
	targets := []link.SetTarget{{Purpose: messages.ForCalls, Target: pid}}
	listener := root.Spawn(link.NewListener(rt, acceptor, self, targets, link.DefaultListenerOptions()))
	t.Cleanup(func() {
		calls.Close()
		_ = root.StopFuture(pid).Wait()
		_ = root.StopFuture(listener).Wait()
	})
	return acceptor.Addr()
}

func TestUnsupportedReleasesAreRefused(t *testing.T) {
	for _, c := range []struct {
		releases               string // of this server and of the others
		checkFails, startFails bool
	}{
		{"0.6.0 0.6.0 0.6.0", true, true},
		{"down 0.6.0 0.6.0 hung 0.6.0", true, true},
		{"down 0.7.0 0.6.0", true, false},
		{"down down 0.6.0", true, false},
		{"0.6.0 0.7.0 0.10.0", false, false},
		{"down down down", false, false},
		{"down hung hung", false, false},
	} {
		var lines []string
		for i, release := range strings.Fields(c.releases) {
			host, port, _ := strings.Cut(memberOfRelease(t, messages.ServerID(i+1), release), ":")
			lines = append(lines, fmt.Sprintf("server.%d=%s:%d:%s", i+1, host, i+1, port))
		}
		listed, err := messages.ParseMembership(strings.Join(lines, "\n"))
		if err != nil {
			t.Fatal(err)
		}
		conf := &config.Config{}
		conf.Ensemble.MyID = 1
		conf.Ensemble.Membership = listed
		expect := func(name string, rule refusalRule, fails bool) {
			timeout := time.Minute
			if !fails && strings.Contains(c.releases, "hung") {
				timeout = time.Millisecond
			}
			ctx, cancel := context.WithTimeout(t.Context(), timeout)
			defer cancel()
			err := queryReleases(ctx, conf, rule)
			if (err != nil) != fails || (fails && !strings.Contains(err.Error(), "runs Troupe 0.6.0")) {
				t.Errorf("%s: the %s returned %v", c.releases, name, err)
			}
		}
		expect("check", anyMember, c.checkFails)
		expect("start", quorumOfMembers, c.startFails)
	}
}
