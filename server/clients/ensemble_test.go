package clients_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/clients"
)

// ensemble is an embedded ensemble with query helpers.
type ensemble struct {
	*server.Embedded
	t *testing.T
}

func start(t *testing.T, o server.EmbedOptions) ensemble {
	t.Helper()
	e, err := server.Embed(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Stop)
	return ensemble{e, t}
}

// connect opens a session with a member.
func (e ensemble) connect(n int, timeout time.Duration) *client.Client {
	e.t.Helper()
	c, err := client.Connect(e.t.Context(), client.Options{Servers: []string{e.Address(n)}, Timeout: timeout, KeepSession: true})
	if err != nil {
		e.t.Fatal(err)
	}
	e.t.Cleanup(func() { _ = c.Close() })
	return c
}

// get queries a member's console API.
func get[T any](e ensemble, n int, path string) T {
	e.t.Helper()
	answer, found := ask[T](e, n, path)
	if !found {
		e.t.Fatalf("%s: member %d finds nothing", path, n)
	}
	return answer
}

// ask queries a member's console API. found is false for a 404, which can mean that the member has not caught up yet.
func ask[T any](e ensemble, n int, path string) (answer T, found bool) {
	e.t.Helper()
	r, err := http.Get("http://" + e.Server(n).AdminAddress() + "/console/api/" + path)
	if err != nil {
		e.t.Fatal(err)
	}
	defer r.Body.Close()
	if r.StatusCode == http.StatusNotFound {
		return answer, false
	}
	if err := json.NewDecoder(r.Body).Decode(&answer); err != nil || r.StatusCode != http.StatusOK {
		e.t.Fatalf("%s: %s, %v", path, r.Status, err)
	}
	return answer, true
}

// await polls until a response satisfies good.
func await[T any](e ensemble, n int, path string, good func(T) bool) T {
	e.t.Helper()
	ctx, cancel := context.WithTimeout(e.t.Context(), 20*time.Second)
	defer cancel()
	for {
		answer, found := ask[T](e, n, path)
		if found && good(answer) {
			return answer
		}
		if ctx.Err() != nil {
			e.t.Fatalf("%s of member %d stays %+v", path, n, answer)
		}
	}
}

// TestEachMemberKnowsAllClients checks that every member reports the clients of other members, disconnected sessions and unreachable
// members.
func TestEachMemberKnowsAllClients(t *testing.T) {
	e := start(t, server.EmbedOptions{Servers: 3})
	ctx := t.Context()
	var ids []clients.ID
	for n := 1; n <= 3; n++ {
		c := e.connect(n, 30*time.Second)
		id, _ := c.Session()
		ids = append(ids, clients.ID(id))
		if _, err := c.Create(ctx, fmt.Sprintf("/app-%d", n), nil, client.Ephemeral); err != nil {
			t.Fatal(err)
		}
		if _, _, err := c.GetW(ctx, "/"); err != nil {
			t.Fatal(err)
		}
		if n == 3 {
			c.Abandon()
		}
	}
	for n := 1; n <= 3; n++ {
		l := await(e, n, "clients?by=ephemerals", func(l clients.List) bool {
			return l.Sessions == 3 && l.Gone == 1 && l.Clients[2].Ephemerals == 1
		})
		if len(l.Missing) != 0 || l.Matching != 3 {
			t.Errorf("member %d: %+v", n, l)
		}
		for _, c := range l.Clients {
			gone := c.Session == ids[2]
			if gone != (c.State == clients.Gone) || gone != (c.Address == "") || c.LeftMs == nil || *c.LeftMs > 31_000 {
				t.Errorf("member %d tells %+v", n, c)
			}
			if !gone && (c.Watches != 1 || c.Requests != 2 || c.BytesIn == 0 || c.BytesOut == 0 || ids[c.Member-1] != c.Session) {
				t.Errorf("member %d tells %+v", n, c)
			}
		}
		if w := get[clients.Watching](e, n, "watchers?path=/"); len(w.Watchers) != 2 || w.Total != 2 || w.Watchers[0].Kinds[0] != "data" {
			t.Errorf("member %d knows who watches: %+v", n, w)
		}
		if b := get[clients.Below](e, n, "watchers?path=/&below=true"); b.Watches != 2 || b.Sessions != 2 {
			t.Errorf("member %d counts watches: %+v", n, b)
		}
		if b := get[clients.Below](e, n, "watchers?path=/app-1&below=true"); b.Watches != 0 {
			t.Errorf("member %d counts watches elsewhere: %+v", n, b)
		}
		s := get[clients.Session](e, n, "session?id="+ids[0].String())
		if len(s.Paths) != 1 || s.Paths[0] != "/app-1" || len(s.Watched) != 1 || s.Watched[0].Path != "/" {
			t.Errorf("member %d tells of a session: %+v", n, s)
		}
	}
	before := await(e, 1, "session?id="+ids[2].String(), func(s clients.Session) bool { return s.LeftMs != nil })
	await(e, 2, "session?id="+ids[2].String(), func(s clients.Session) bool { return s.LeftMs != nil && *s.LeftMs < *before.LeftMs })
	away := e.Leader()%3 + 1
	e.StopServer(away)
	l := await(e, e.Leader(), "clients", func(l clients.List) bool { return len(l.Missing) == 1 })
	if int(l.Missing[0].Member) != away || l.Missing[0].Problem == "" {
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
	e := start(t, server.EmbedOptions{Servers: 3})
	ctx := t.Context()
	leader := e.Leader()
	asked, served := leader%3+1, (leader+1)%3+1
	holder, next := e.connect(served, time.Minute), e.connect(leader, time.Minute)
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
	l := await(e, asked, "locks?path=/lock", func(l clients.Line) bool { return l.Length == 2 })
	if first := l.Places[0]; l.Recipe != clients.RecipeLock || "/lock/"+first.Name != names[0] || !first.Holds || l.Places[1].Holds ||
		first.Client == nil || int(first.Client.Member) != served {
		t.Errorf("the line is %+v", l)
	}
	if all := get[clients.Lines](e, asked, "locks"); len(all.Lines) != 1 || all.Lines[0].Path != "/lock" || all.Lines[0].Length != 2 {
		t.Errorf("the lines are %+v", all)
	}
	id := clients.ID(held).String()
	legacy := get[clients.Legacy](e, asked, "session/legacy?id="+id)
	if legacy.Ephemerals != 1 || len(legacy.Passes) != 1 || len(legacy.Passes[0].To) != 1 || "/lock/"+legacy.Passes[0].To[0].Name != names[1] {
		t.Errorf("the session would leave %+v", legacy)
	}
	r, err := http.Post("http://"+e.Server(asked).AdminAddress()+"/sessions/"+id+"/end", "", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	if r.StatusCode != http.StatusOK {
		t.Fatal(r.Status)
	}
	if l := get[clients.Line](e, asked, "locks?path=/lock"); l.Length != 1 || !l.Places[0].Holds || "/lock/"+l.Places[0].Name != names[1] {
		t.Errorf("behind the end of the holder's session the line is %+v", l)
	}
	select {
	case <-holder.Done():
	case <-time.After(20 * time.Second):
		t.Error("the client doesn't hear that its session has ended")
	}
}

// TestWhoMayEndSessions checks that viewers can list clients, that operators can end sessions, and that the console can do so only with
// console.write.
func TestWhoMayEndSessions(t *testing.T) {
	digest, err := auth.NewDigest("", "")
	if err != nil {
		t.Fatal(err)
	}
	e := start(t, server.EmbedOptions{Keys: map[string]string{
		"admin.auth": "true", "admin.viewers": "digest:" + digest.ID("vera:pw"), "admin.operators": "digest:" + digest.ID("otto:pw"),
	}})
	c := e.connect(1, time.Minute)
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
		r, err := http.NewRequestWithContext(t.Context(), ask.method, "http://"+e.Server(1).AdminAddress()+ask.path, nil)
		if err != nil {
			t.Fatal(err)
		}
		if ask.user != "" {
			r.SetBasicAuth(ask.user, "pw")
		}
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		_ = answer.Body.Close()
		if answer.StatusCode != ask.status {
			t.Errorf("%s %s as %q: %s, want %d", ask.method, ask.path, ask.user, answer.Status, ask.status)
		}
	}
}

func TestLocalSessionCannotBeEnded(t *testing.T) {
	e := start(t, server.EmbedOptions{Servers: 3, Keys: map[string]string{"localSessionsEnabled": "true", "admin.operators": "ip:127.0.0.1"}})
	session, _ := e.connect(1, time.Minute).Session()
	target := "http://" + e.Server(1).AdminAddress() + "/sessions/" + clients.ID(session).String() + "/end"
	response, err := http.Post(target, "", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if text, _ := io.ReadAll(response.Body); !strings.Contains(string(text), "this is a local session") {
		t.Errorf("%s: %s", response.Status, text)
	}
}
