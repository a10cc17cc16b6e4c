package e2e_test

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/process"
	"github.com/troupekeeper/troupe/server/servertest"
)

// memberSite is an ensemble with the viewer ann, the operator olga and the admin adam. Requests go to the console of a follower.
type memberSite struct {
	t                      *testing.T
	logs                   [4]process.Recent // by server id
	leader, serving, other *servertest.Member
}

func newMemberSite(t *testing.T) *memberSite {
	t.Helper()
	s := &memberSite{t: t}
	e := servertest.Start(t, servertest.Options{
		Voters: 3,
		Change: func(m *servertest.Member, o *server.Options) {
			o.Log, o.RecentLog = zerolog.New(&s.logs[m.ID]), s.logs[m.ID].Lines
		},
		Keys: map[string]string{
			"admin.viewers": digestOf(t, "ann"), "admin.operators": digestOf(t, "olga"), "admin.admins": digestOf(t, "adam"),
			"console.write": "true", "audit.enable": "true",
		},
	})
	s.leader = e.Leader()
	s.serving, s.other = e.Running(s.leader)[0], e.Running(s.leader)[1]
	return s
}

// send returns the status code of a request, followed by a space and the body. The request has the form "METHOD /path".
func (s *memberSite) send(user, request string, headers ...string) string {
	s.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	login := "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":secret"))
	r := s.serving.HTTP(method, path, "", append([]string{"Authorization", login}, headers...)...)
	return fmt.Sprintf("%d %s", r.Status, r.Body)
}

// await repeats a request until the response contains a text, and returns that response.
func (s *memberSite) await(want, user, request string, headers ...string) (got string) {
	s.t.Helper()
	servertest.Await(s.t, fmt.Sprintf("%s as %s returns %q", request, user, want), func() error {
		if got = s.send(user, request, headers...); !strings.Contains(got, want) {
			return fmt.Errorf("it returned %.500s", got)
		}
		return nil
	})
	return got
}

// TestPrivateTextOfAnotherMember checks that roles and ACLs apply to the warnings and writes that one member serves about another.
func TestPrivateTextOfAnotherMember(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	s := newMemberSite(t)
	c := s.other.Connect(asAnn)
	createWithACL(t, c, "/closed", "", creatorOnly)
	createWithACL(t, c, "/closed/private", "")
	log := zerolog.New(&s.logs[s.other.ID])
	log.Warn().Str("path", "/closed/private").Msg("quota exceeded")
	writes := fmt.Sprint("GET /console/api/member/writes?id=", s.other.ID)
	warnings := fmt.Sprint("GET /console/api/member/warnings?id=", s.other.ID)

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
	s.other.Stop()
	s.await(fmt.Sprint(`502 {"error":"cannot get the warnings of server `, s.other.ID), "olga", warnings)
}

func TestTransferAndBackupThroughAFollower(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	s := newMemberSite(t)
	const writing = "X-Troupe-Write"
	away := fmt.Sprint("POST /console/api/member/transfer?from=", s.leader.ID)
	move := fmt.Sprint(away, "&to=", s.other.ID)
	for want, got := range map[string]string{
		"requires the role operator": s.send("ann", move, writing, "on"),
		"writing is disabled":        s.send("olga", move),
		"cross-origin":               s.send("olga", move, writing, "on", "Sec-Fetch-Site", "cross-site"),
		"to itself":                  s.send("olga", fmt.Sprint(away, "&to=", s.leader.ID), writing, "on"),
		"is not a member":            s.send("olga", away+"&to=9", writing, "on"),
		"invalid server id":          s.send("olga", away+"&to=", writing, "on"),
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

	s.await(fmt.Sprintf(`200 {"from":%d,"to":%d}`, s.leader.ID, s.other.ID), "olga", move, writing, "on")
	if got := s.send("olga", away, writing, "on"); !strings.HasPrefix(got, "409 ") {
		t.Errorf("a second transfer from the former leader returned %s", got)
	}
	s.await(fmt.Sprintf(`"leader":%d,"epoch"`, s.other.ID), "ann", "GET /console/api/overview")
	log := string(s.logs[s.serving.ID].Lines())
	for _, entry := range []string{`move_leader\tresult=success`, `move_leader\tresult=failure`, `snapshot\tresult=success`} {
		if !strings.Contains(log, entry) {
			t.Errorf("the audit log lacks %s:\n%s", entry, log)
		}
	}
}

func TestMemberRoutesOfAStandaloneServer(t *testing.T) {
	t.Parallel()
	p, _ := openConsole(t, nil)
	p.wants("member/transfer?from=0", "{}", http.StatusForbidden, "console.write=true")
	p, _ = openConsole(t, map[string]string{"console.write": "true"})
	p.wants("member/transfer?from=0", "{}", http.StatusConflict, "standalone")
}
