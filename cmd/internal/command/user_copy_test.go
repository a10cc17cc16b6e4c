package command

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/server/servertest"
)

// Any number of members may lose users.json. The same logins work with and without a leader, and the file is written again.
func TestLostCopyOfTheUsers(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	file := filepath.Join(t.TempDir(), "initial")
	text, err := users.Initial("admin", "first")
	if err := errors.Join(err, os.WriteFile(file, text, 0o600)); err != nil {
		t.Fatal(err)
	}
	e := servertest.Start(t, servertest.Options{Voters: 3, OnDisk: true, Keys: servertest.Keys(
		"users.initialFile="+file, "superUser=admin", "admin.auth=true", "sessionRequireClientSASLAuth=true")})
	changeUser(t, e.Members[0], "admin:first", "second\n", "passwd admin --password-stdin")
	e.Members[1].EditConfig(func(text string) string {
		return strings.ReplaceAll(text, "users.initialFile="+file, "users.stored=true")
	})
	copyOf := func(m *servertest.Member) string { return filepath.Join(m.DataDir(), "users.json") }
	checkLogins := func(m *servertest.Member) {
		mustRunUser(t, m, "admin:second", "", "list")
		for _, login := range []string{"admin:first", ""} {
			if runUser(t, m, login, "", "list").Err == nil {
				t.Errorf("%v accepts the login %q", m, login)
			}
		}
	}
	checkServing := func() {
		for _, m := range e.Members {
			checkLogins(m)
			servertest.Eventually(t, "an intact copy", func() bool {
				text, _ := os.ReadFile(copyOf(m))
				return json.Valid(text)
			})
		}
	}
	for _, fault := range []func(string) error{os.Remove, func(name string) error { return os.Truncate(name, 5) }} {
		lose := func(members []*servertest.Member) {
			for _, m := range members {
				if err := fault(copyOf(m)); err != nil {
					t.Fatal(err)
				}
			}
		}
		for i, m := range e.Members {
			e.StopAll()
			lose(e.Members[:i+1])
			m.Start()
			checkLogins(m)
			m.Stop()
			e.StartAll().AwaitServing()
			checkServing()
		}
		lose(e.Members)
		checkServing()
	}
}
