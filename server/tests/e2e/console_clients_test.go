package e2e_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/clients"
	"github.com/troupekeeper/troupe/server/servertest"
)

// getConsole queries a member's console API.
func getConsole[T any](t *testing.T, m *servertest.Member, path string) T {
	t.Helper()
	answer, found := queryConsole[T](t, m, path)
	if !found {
		t.Fatalf("%s: %v finds nothing", path, m)
	}
	return answer
}

// queryConsole queries a member's console API. found is false for a 404, which can mean that the member has not caught up yet.
func queryConsole[T any](t *testing.T, m *servertest.Member, path string) (answer T, found bool) {
	t.Helper()
	r := m.HTTP(http.MethodGet, "/console/api/"+path, "")
	if r.Status == http.StatusNotFound {
		return answer, false
	}
	if err := json.Unmarshal([]byte(r.Body), &answer); err != nil || r.Status != http.StatusOK {
		t.Fatalf("%s: status %d, %v", path, r.Status, err)
	}
	return answer, true
}

// awaitConsole polls until a response satisfies good.
func awaitConsole[T any](t *testing.T, m *servertest.Member, path string, good func(T) bool) (response T) {
	t.Helper()
	servertest.Await(t, fmt.Sprintf("%s of %v is as expected", path, m), func() error {
		var found bool
		if response, found = queryConsole[T](t, m, path); !found || !good(response) {
			return fmt.Errorf("it is %+v", response)
		}
		return nil
	})
	return response
}

// TestEachMemberKnowsAllClients checks that every member reports the clients of other members, disconnected sessions and unreachable
// members.
func TestEachMemberKnowsAllClients(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3})
	ctx := t.Context()
	var ids []clients.ID
	for _, m := range e.Members {
		c := m.Connect()
		id, _ := c.Session()
		ids = append(ids, clients.ID(id))
		if _, err := c.Create(ctx, fmt.Sprintf("/app-%d", m.ID), nil, client.Ephemeral); err != nil {
			t.Fatal(err)
		}
		if _, _, err := c.GetW(ctx, "/"); err != nil {
			t.Fatal(err)
		}
		if m.ID == 3 {
			c.Abandon()
		}
	}
	for _, m := range e.Members {
		l := awaitConsole(t, m, "clients?by=ephemerals", func(l clients.List) bool {
			// A member that responds too slowly is left out, and only the leader knows the time that a session has left.
			return l.Sessions == 3 && l.Gone == 1 && l.Clients[2].Ephemerals == 1 && len(l.Missing) == 0 && l.Clients[2].LeftMs != nil
		})
		if l.Matching != 3 {
			t.Errorf("%v: %+v", m, l)
		}
		for _, c := range l.Clients {
			gone := c.Session == ids[2]
			if gone != (c.State == clients.Gone) || gone != (c.Address == "") || c.LeftMs == nil || *c.LeftMs > 61_000 {
				t.Errorf("%v tells %+v", m, c)
			}
			counted := c.Requests == 2 || c.Requests > 2 && c.LastOp == "ping"
			if !gone && (c.Watches != 1 || !counted || c.BytesIn == 0 || c.BytesOut == 0 || ids[c.Member-1] != c.Session) {
				t.Errorf("%v tells %+v", m, c)
			}
		}
		w := awaitConsole(t, m, "watchers?path=/", func(w clients.Watching) bool { return len(w.Missing) == 0 })
		if len(w.Watchers) != 2 || w.Total != 2 || w.Watchers[0].Kinds[0] != "data" {
			t.Errorf("%v knows who watches: %+v", m, w)
		}
		complete := func(b clients.Below) bool { return len(b.Missing) == 0 }
		if b := awaitConsole(t, m, "watchers?path=/&below=true", complete); b.Watches != 2 || b.Sessions != 2 {
			t.Errorf("%v counts watches: %+v", m, b)
		}
		if b := awaitConsole(t, m, "watchers?path=/app-1&below=true", complete); b.Watches != 0 {
			t.Errorf("%v counts watches elsewhere: %+v", m, b)
		}
		s := awaitConsole(t, m, "session?id="+ids[0].String(), func(s clients.Session) bool { return len(s.Missing) == 0 })
		if len(s.Paths) != 1 || s.Paths[0] != "/app-1" || len(s.Watched) != 1 || s.Watched[0].Path != "/" {
			t.Errorf("%v tells of a session: %+v", m, s)
		}
	}
	before := awaitConsole(t, e.Members[0], "session?id="+ids[2].String(), func(s clients.Session) bool { return s.LeftMs != nil })
	awaitConsole(t, e.Members[1], "session?id="+ids[2].String(), func(s clients.Session) bool {
		return s.LeftMs != nil && *s.LeftMs < *before.LeftMs
	})
	away := e.Follower()
	away.Stop()
	l := awaitConsole(t, e.Leader(), "clients", func(l clients.List) bool { return len(l.Missing) == 1 })
	if int(l.Missing[0].Member) != away.ID || l.Missing[0].Problem == "" {
		t.Errorf("a member is away: %+v", l.Missing)
	}
	for _, c := range l.Clients {
		if c.State == clients.Gone {
			t.Errorf("the member that is away may have a connection for %+v", c)
		}
	}
}

// TestEndLetsTheNextOneIn has a follower end the session of a lock holder that is connected to another member.
func TestEndLetsTheNextOneIn(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3})
	ctx := t.Context()
	leader := e.Leader()
	asked, served := e.Running(leader)[0], e.Running(leader)[1]
	holder, next := served.Connect(), leader.Connect()
	if _, err := next.Create(ctx, "/lock", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	var names []string
	for i, c := range []*client.Client{holder, next} {
		name, err := c.Create(ctx, fmt.Sprintf("/lock/_c_%d-lock-", 2-i), nil, client.EphemeralSequential)
		if err != nil {
			t.Fatal(err)
		}
		names = append(names, name)
	}
	held, _ := holder.Session()
	l := awaitConsole(t, asked, "locks?path=/lock", func(l clients.Line) bool { return l.Length == 2 && len(l.Missing) == 0 })
	if first := l.Places[0]; l.Recipe != clients.RecipeLock || "/lock/"+first.Name != names[0] || !first.Holds || l.Places[1].Holds ||
		first.Client == nil || int(first.Client.Member) != served.ID {
		t.Errorf("the line is %+v", l)
	}
	if all := getConsole[clients.Lines](t, asked, "locks"); len(all.Lines) != 1 || all.Lines[0].Path != "/lock" || all.Lines[0].Length != 2 {
		t.Errorf("the lines are %+v", all)
	}
	id := clients.ID(held).String()
	legacy := getConsole[clients.Legacy](t, asked, "session/legacy?id="+id)
	if legacy.Ephemerals != 1 || len(legacy.Passes) != 1 || len(legacy.Passes[0].To) != 1 || "/lock/"+legacy.Passes[0].To[0].Name != names[1] {
		t.Errorf("the session would leave %+v", legacy)
	}
	if r := asked.HTTP(http.MethodPost, "/sessions/"+id+"/end", ""); r.Status != http.StatusOK {
		t.Fatal(r.Status, r.Body)
	}
	l = getConsole[clients.Line](t, asked, "locks?path=/lock")
	if l.Length != 1 || !l.Places[0].Holds || "/lock/"+l.Places[0].Name != names[1] {
		t.Errorf("behind the end of the holder's session the line is %+v", l)
	}
	servertest.Receive(t, "the client notices that its session has ended", holder.Done())
}

// TestWhoMayEndSessions checks that viewers can list clients, that operators can end sessions, and that the console can do so only with
// console.write.
func TestWhoMayEndSessions(t *testing.T) {
	t.Parallel()
	digest, err := auth.NewDigest("", "")
	if err != nil {
		t.Fatal(err)
	}
	e := servertest.Start(t, servertest.Options{Keys: map[string]string{
		"admin.auth": "true", "admin.viewers": "digest:" + digest.ID("vera:pw"), "admin.operators": "digest:" + digest.ID("otto:pw"),
	}})
	c := e.Members[0].Connect()
	session, _ := c.Session()
	id := clients.ID(session).String()
	for _, ask := range []struct {
		method, path, user string
		status             int
	}{
		{http.MethodGet, "/sessions", "", http.StatusUnauthorized},
		{http.MethodGet, "/sessions", "vera", http.StatusOK},
		{http.MethodGet, "/sessions?by=size", "vera", http.StatusBadRequest},
		{http.MethodGet, "/sessions/" + id, "vera", http.StatusOK},
		{http.MethodGet, "/sessions/0x77", "vera", http.StatusNotFound},
		{http.MethodPost, "/sessions/" + id + "/end", "vera", http.StatusForbidden},
		{http.MethodPost, "/console/api/session/end?id=" + id, "vera", http.StatusForbidden},
		{http.MethodPost, "/console/api/session/end?id=" + id, "otto", http.StatusForbidden}, // console.write is off
		{http.MethodPost, "/sessions/" + id + "/end", "otto", http.StatusOK},
		{http.MethodPost, "/sessions/" + id + "/end", "otto", http.StatusNotFound},
	} {
		var headers []string
		if ask.user != "" {
			headers = []string{"Authorization", "Basic " + base64.StdEncoding.EncodeToString([]byte(ask.user+":pw"))}
		}
		if r := e.Members[0].HTTP(ask.method, ask.path, "", headers...); r.Status != ask.status {
			t.Errorf("%s %s as %q: %d, want %d", ask.method, ask.path, ask.user, r.Status, ask.status)
		}
	}
}

func TestLocalSessionCannotBeEnded(t *testing.T) {
	t.Parallel()
	keys := servertest.Keys("localSessionsEnabled=true", "admin.operators=ip:127.0.0.1")
	e := servertest.Start(t, servertest.Options{Voters: 3, Keys: keys})
	session, _ := e.Members[0].Connect().Session()
	r := e.Members[0].HTTP(http.MethodPost, "/sessions/"+clients.ID(session).String()+"/end", "")
	if !strings.Contains(r.Body, "this is a local session") {
		t.Errorf("%d: %s", r.Status, r.Body)
	}
}
