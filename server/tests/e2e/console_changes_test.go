package e2e_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/history"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/console"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestChangesAreThoseThatTheUserMayRead checks that the stream reports each write and its author, and omits unreadable nodes.
func TestChangesAreThoseThatTheUserMayRead(t *testing.T) {
	t.Parallel()
	m := servertest.Standalone(t)
	ann := m.Connect(asAnn)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	_, err := ann.Create(t.Context(), "/app", nil, client.Persistent)
	must(err)
	address := "http://" + m.AdminAddress() + "/console/api/changes?path=/app"
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, address, http.NoBody)
	must(err)
	answer, err := http.DefaultClient.Do(r)
	must(err)
	defer answer.Body.Close()
	lines := json.NewDecoder(answer.Body)
	var line console.ChangesLine
	must(lines.Decode(&line)) // the first line confirms that the watch is set

	_, err = ann.CreateWith(t.Context(), "/app/own", []byte("secret"), client.CreateOptions{
		ACL: []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: messages.SchemeAuth}}},
	})
	must(err)
	_, err = ann.Create(t.Context(), "/apple", nil, client.Persistent)
	must(err)
	_, err = ann.Create(t.Context(), "/app/a", []byte("one"), client.Persistent)
	must(err)
	_, err = ann.Set(t.Context(), "/app/a", []byte("two"), 0)
	must(err)
	must(ann.Delete(t.Context(), "/app/a", 1))

	session, _ := ann.Session()
	var got []history.Change
	for len(got) < 3 {
		line = console.ChangesLine{}
		must(lines.Decode(&line))
		got = append(got, line.Changes...)
	}
	want := []history.Change{
		{Change: history.Created, Text: "one"}, {Change: history.Changed, Text: "two", Version: 1}, {Change: history.Deleted},
	}
	for i, c := range got {
		if c.Path != "/app/a" || c.Change != want[i].Change || c.Text != want[i].Text || c.Version != want[i].Version {
			t.Errorf("change %d: %+v, want %+v", i, c, want[i])
		}
		if c.SessionID != session.String() || c.User == "" || c.Address == "" || c.TimeMs == 0 {
			t.Errorf("change %d lacks who or when: %+v", i, c)
		}
	}
}

// TestChangesNameTheAuthorOfADeletion uses the console, whose session for a deletion ends before the stream looks it up.
func TestChangesNameTheAuthorOfADeletion(t *testing.T) {
	t.Parallel()
	p, c := openConsole(t, servertest.Keys("console.write=true"))
	createWithACL(t, c, "/a", "")
	stream := json.NewDecoder(p.openAs("olga", "/console/api/changes?path=/"))
	var line console.ChangesLine
	next := func() {
		if err := stream.Decode(&line); err != nil {
			t.Fatal(err)
		}
	}
	next() // the watch is set
	p.password = "secret"
	p.wants("node/delete", `{"path":"/a"}`, http.StatusOK)
	for len(line.Changes) == 0 {
		next()
	}
	if got := line.Changes[0]; !strings.Contains(got.User, "ann") || got.Address == "" {
		t.Errorf("the change lacks its author: %+v", got)
	}
}
