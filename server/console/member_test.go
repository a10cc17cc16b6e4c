package console_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/output"
)

// memberSite is an ensemble with the viewer ann, the operator olga and the admin adam. Requests go to the console of a follower.
type memberSite struct {
	*server.Embedded
	t                      *testing.T
	logs                   [4]output.Recent // by server id
	leader, serving, other int
}

func newMemberSite(t *testing.T) *memberSite {
	t.Helper()
	s := &memberSite{t: t}
	var err error
	s.Embedded, err = server.Embed(t.Context(), server.EmbedOptions{
		Servers: 3, Change: func(n int, o *server.Options) { o.Log, o.RecentLog = zerolog.New(&s.logs[n]), s.logs[n].Lines },
		Keys: map[string]string{
			"admin.viewers": digestOf(t, "ann"), "admin.operators": digestOf(t, "olga"), "admin.admins": digestOf(t, "adam"),
			"console.write": "true", "audit.enable": "true", "tickTime": "2000",
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Stop)
	s.leader = s.Leader()
	s.serving, s.other = s.leader%3+1, (s.leader+1)%3+1
	return s
}

// send returns the status code of a request, followed by a space and the body. The request has the form "METHOD /path".
func (s *memberSite) send(user, request string, headers ...string) string {
	s.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	r, err := http.NewRequestWithContext(s.t.Context(), method, "http://"+s.Server(s.serving).AdminAddress()+path, http.NoBody)
	if err != nil {
		s.t.Fatal(err)
	}
	r.SetBasicAuth(user, "secret")
	for _, header := range headers {
		name, value, _ := strings.Cut(header, ": ")
		r.Header.Set(name, value)
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		s.t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		s.t.Fatal(err)
	}
	return fmt.Sprintf("%d %s", response.StatusCode, body)
}

// await repeats a request until the response contains a text, and returns that response.
func (s *memberSite) await(want, user, request string, headers ...string) string {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	for poll := time.Tick(20 * time.Millisecond); ; <-poll {
		got := s.send(user, request, headers...)
		if strings.Contains(got, want) {
			return got
		}
		if ctx.Err() != nil {
			s.t.Fatalf("%s as %s: %.500s, want %q", request, user, got, want)
		}
	}
}

// TestPrivateTextOfAnotherMember checks that roles and ACLs apply to the warnings and writes that one member serves about another.
func TestPrivateTextOfAnotherMember(t *testing.T) {
	s := newMemberSite(t)
	c, err := client.Connect(t.Context(), client.Options{
		Servers: []string{s.Address(s.other)}, Auth: []client.Auth{{Scheme: "digest", Auth: []byte("ann:secret")}},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	create(t, c, "/closed", "", creatorOnly)
	create(t, c, "/closed/private", "")
	log := zerolog.New(&s.logs[s.other])
	log.Warn().Str("path", "/closed/private").Msg("quota exceeded")
	writes, warnings := fmt.Sprint("GET /console/api/member/writes?id=", s.other), fmt.Sprint("GET /console/api/member/warnings?id=", s.other)

	s.await("/closed/private", "ann", writes)
	s.await("/closed/private", "adam", writes)
	if got := s.await(`"hidden"`, "olga", writes); strings.Contains(got, "private") || !strings.Contains(got, `"fsync"`) {
		t.Errorf("the operator sees the writes %s", got)
	}
	s.await("requires the role operator", "ann", warnings)
	s.await("quota exceeded path=/closed/private", "adam", warnings)
	s.await(`quota exceeded path=[hidden by an ACL]","count":1,"hidden":true`, "olga", warnings)
	s.await(`{"role":"operator","backups_enabled":true,"lists_backups":false}`, "olga", "GET /console/api/member/access")

	s.await("404 {\"error\":\"server 9 is not a member", "ann", "GET /console/api/member/writes?id=9")
	s.await("400 {\"error\":\"invalid server id", "ann", "GET /console/api/member/writes?id=x")
	_ = c.Close()
	s.StopServer(s.other)
	s.await(fmt.Sprint(`502 {"error":"cannot get the warnings of server `, s.other), "olga", warnings)
}

func TestTransferAndBackupThroughAFollower(t *testing.T) {
	s := newMemberSite(t)
	const writing = "X-Troupe-Write: on"
	away := fmt.Sprint("POST /console/api/member/transfer?from=", s.leader)
	move := fmt.Sprint(away, "&to=", s.other)
	for want, got := range map[string]string{
		"requires the role operator": s.send("ann", move, writing),
		"writing is disabled":        s.send("olga", move),
		"cross-origin":               s.send("olga", move, writing, "Sec-Fetch-Site: cross-site"),
		"to itself":                  s.send("olga", fmt.Sprint(away, "&to=", s.leader), writing),
		"is not a member":            s.send("olga", away+"&to=9", writing),
		"invalid server id":          s.send("olga", away+"&to=", writing),
		"requires the role admin":    s.send("olga", "GET /backup?verify"),
	} {
		if got[0] != '4' || !strings.Contains(got, want) {
			t.Errorf("got %s, want a refusal with %q", got, want)
		}
	}

	name := filepath.Join(t.TempDir(), "test.backup")
	if err := os.WriteFile(name, []byte(strings.TrimPrefix(s.await("200 TRPE", "adam", "GET /backup?verify"), "200 ")), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := backup.Verify(disk.OSFS{}, name); err != nil {
		t.Error(err)
	}

	s.await(fmt.Sprintf(`200 {"from":%d,"to":%d}`, s.leader, s.other), "olga", move, writing)
	if got := s.send("olga", away, writing); !strings.HasPrefix(got, "409 ") {
		t.Errorf("a second transfer from the former leader returned %s", got)
	}
	s.await(fmt.Sprintf(`"leader":%d,"epoch"`, s.other), "ann", "GET /console/api/overview")
	log := string(s.logs[s.serving].Lines())
	for _, entry := range []string{`move_leader\tresult=success`, `move_leader\tresult=failure`, `snapshot\tresult=success`} {
		if !strings.Contains(log, entry) {
			t.Errorf("the audit log lacks %s:\n%s", entry, log)
		}
	}
}

func TestMemberRoutesOfAStandaloneServer(t *testing.T) {
	p, _ := embed(t, nil)
	p.wants("member/transfer?from=0", "{}", http.StatusForbidden, "console.write=true")
	p, _ = embed(t, map[string]string{"console.write": "true"})
	p.wants("member/transfer?from=0", "{}", http.StatusConflict, "standalone")
}
