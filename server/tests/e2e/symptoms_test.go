package e2e_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

func findingsWith(r *status.Report, code string) []status.Finding {
	return slices.DeleteFunc(slices.Clone(r.Findings), func(f status.Finding) bool { return f.Code != code })
}

func TestStatusNamesAConnectionLimit(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for key, code := range map[string]string{"maxClientCnxns": "address_connection_limit", "maxCnxns": "connection_limit"} {
		m := servertest.Standalone(t, key+"=2")
		servertest.SessionWire(t, m.Address(), servertest.Timeout)
		last := servertest.SessionWire(t, m.Address(), servertest.Timeout)
		found := findingsWith(statusReport(t, m), code)
		if len(found) != 1 || !strings.Contains(found[0].Text, key+"=2") || strings.Contains(found[0].Text, "127.0.") != (key != "maxCnxns") {
			t.Errorf("at %s: %+v", key, found)
		}
		_ = last.Close()
		servertest.Eventually(t, "the finding disappears", func() bool { return len(findingsWith(statusReport(t, m), code)) == 0 })
	}
}

func TestOperatorsAreAdmittedAtAConnectionLimit(t *testing.T) {
	t.Parallel()
	m := servertest.Standalone(t, "maxClientCnxns=1", "admin.viewers=ip:127.0.0.1") // macOS recognizes no local user on the client port
	servertest.SessionWire(t, m.Address(), servertest.Timeout)
	if r, err := servertest.DialWire(t, m.Address()).Open(servertest.Timeout); err == nil {
		t.Fatalf("a session above the limit: %+v", r)
	}
	servertest.Await(t, "the status arrives through the client port", func() error {
		client := connect.NewHTTP(nil, nil)
		defer client.CloseIdleConnections()
		port, err := adminport.FindClientPort(servertest.Context(t), adminport.Options{Servers: m.Address(), HTTP: client})
		if err != nil {
			return err
		}
		var r status.Report
		if err := port.Get(servertest.Context(t), "/status", nil, &r); err != nil {
			return err
		}
		if len(findingsWith(&r, "address_connection_limit")) != 1 {
			return fmt.Errorf("it has the findings %+v", r.Findings)
		}
		return nil
	})
}

func TestStatusNamesRepeatedElections(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Faults: true})
	// The leaders are isolated instead of killed, because restarts in quick succession can erase every member's record of an election.
	for range 3 {
		e.Isolate(e.Leader())
		e.AwaitServing()
		e.Heal()
		e.AwaitServing()
	}
	servertest.Await(t, "the leader reports repeated elections", func() error {
		r := statusReport(t, e.Leader())
		if found := findingsWith(r, "repeated_elections"); len(found) == 1 && found[0].Severity == status.Note {
			return nil
		}
		return fmt.Errorf("it has the findings %+v", r.Findings)
	})
}
