package server_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestOwnSessionsDoNotCountTowardConnectionLimits(t *testing.T) {
	t.Parallel()
	m := servertest.Standalone(t, "maxCnxns=1", "maxClientCnxns=1")
	c, err := m.Server().Env().Connect(servertest.Context(t), "127.0.0.1", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if r := m.HTTP(http.MethodGet, "/status", "").Body; strings.Contains(r, "connection_limit") || !strings.Contains(r, `"findings"`) {
		t.Errorf("with only an in-process session: %s", r)
	}
}

func TestElectionAfterARestoreIsPlanned(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 2})
	m := e.Members[0]
	calls, file := m.Server().Env().Members, m.HTTP(http.MethodGet, "/backup", "").Body
	// A member does not record the first election that it notices, so one restore may not be enough.
	servertest.Await(t, "a member records a planned election", func() error {
		e.AwaitServing()
		r := m.HTTP(http.MethodPost, "/restore", file)
		for _, a := range members.AskAll[map[string]struct{ Planned bool }](servertest.Context(t), calls, "status-elections", nil) {
			for _, election := range a.Value {
				if election.Planned {
					return nil
				}
			}
		}
		return fmt.Errorf("the last restore returned %+v", r)
	})
}

func TestOwnNameOnLoopbackIsReported(t *testing.T) {
	t.Parallel()
	servertest.NeedAddress(t, "127.0.1.1")
	dns := servertest.NewDNS(t)
	m := servertest.New(t, servertest.Options{Voters: 3, DNS: dns}).Members[0]
	dns.Set(m.HostName(), "127.0.1.1")
	m.Start()
	servertest.Eventually(t, "the status names the cause", func() bool {
		return strings.Contains(m.HTTP("GET", "/status", "").Body, "its own name s1.test to 127.0.1.1")
	})
}
