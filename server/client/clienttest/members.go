package clienttest

import (
	"context"
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/actors/stage"
)

// Leader returns the number of the member that leads. It waits while an election is in progress, and ignores isolated members.
func (e *Ensemble) Leader() int {
	e.t.Helper()
	e.requireMember("find the leader", 0)
	if !e.hasQuorum() {
		e.t.Fatalf("clienttest: find the leader: too many members are stopped or isolated to form a quorum; call Restart or Rejoin first")
	}
	var leaders []int
	err := poll(func(context.Context) error {
		leaders = nil
		for _, i := range e.peers.connected() {
			if role, ok := e.role(i); ok && (role == stage.RoleLeader || role == stage.RoleStandalone) {
				leaders = append(leaders, i)
			}
		}
		if len(leaders) != 1 { // a deposed leader needs a moment to notice its successor
			return fmt.Errorf("%d members lead", len(leaders))
		}
		return nil
	})
	if err != nil {
		e.t.Fatalf("clienttest: find the leader: %v", err)
	}
	return leaders[0]
}

// Stop stops a member as a crash would: its connections break, and a leader does not transfer its leadership first. The member keeps
// its data. Stopping a stopped member has no effect.
func (e *Ensemble) Stop(member int) {
	e.t.Helper()
	e.requireMember("stop a member", member)
	e.peers.stop(member)
	e.embedded.StopServer(member + 1)
}

// Restart starts a member with its data, after stopping it if it is running. It returns when the member serves clients, or immediately
// if the member cannot serve because it is isolated or there is no quorum.
func (e *Ensemble) Restart(member int) {
	e.t.Helper()
	e.requireMember("restart a member", member)
	e.Stop(member)
	noWait, cancel := context.WithCancel(context.Background())
	cancel()
	if err := e.embedded.StartServer(noWait, member+1); err != nil && !errors.Is(err, context.Canceled) {
		e.t.Fatalf("clienttest: restart member %d: %v", member, err)
	}
	if e.peers.isIsolated(member) || !e.hasQuorum() {
		return
	}
	err := poll(func(context.Context) error {
		if _, ok := e.role(member); !ok {
			return errors.New("the member does not serve clients")
		}
		return nil
	})
	if err != nil {
		e.t.Fatalf("clienttest: restart member %d: %v", member, err)
	}
}

// Isolate silently cuts a member off from the other members until Rejoin is called. Clients still reach the member, and it answers
// their pings and reads for about two seconds, until it notices that it has no quorum. Meanwhile the others can expire those sessions.
func (e *Ensemble) Isolate(member int) {
	e.t.Helper()
	e.requireMember("isolate a member", member)
	if len(e.servers) == 1 {
		e.t.Fatalf("clienttest: isolate a member: the ensemble has no other members; start 3, or use Client.Partition")
	}
	e.peers.setIsolated(member, true)
}

// Rejoin reverses Isolate. It does not wait for the member to catch up.
func (e *Ensemble) Rejoin(member int) {
	e.t.Helper()
	e.requireMember("rejoin a member", member)
	e.peers.setIsolated(member, false)
}

// requireMember skips the test if the servers are external, and fails it if the member does not exist.
func (e *Ensemble) requireMember(operation string, member int) {
	e.t.Helper()
	if e.embedded == nil {
		e.t.Skipf("clienttest: this test needs to %s, which is not possible with external servers", operation)
	}
	if member < 0 || member >= len(e.servers) {
		e.t.Fatalf("clienttest: %s: there is no member %d; members are numbered from 0 to %d", operation, member, len(e.servers)-1)
	}
}

func (e *Ensemble) hasQuorum() bool { return len(e.peers.connected()) > len(e.servers)/2 }

// role returns the role of a member, and reports whether the member serves clients.
func (e *Ensemble) role(member int) (stage.Role, bool) {
	s := e.embedded.Server(member + 1)
	if s == nil {
		return 0, false
	}
	return s.Serving()
}

// usableServers returns the addresses of the members that are neither stopped nor isolated.
func (e *Ensemble) usableServers() []string {
	if e.peers == nil {
		return e.servers
	}
	var servers []string
	for _, i := range e.peers.connected() {
		servers = append(servers, e.servers[i])
	}
	return servers
}
