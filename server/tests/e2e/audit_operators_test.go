package e2e_test

import (
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestAuditNamesWhoDidIt checks that the audit log names users, including operators, in ZooKeeper's format, and contains no secrets.
func TestAuditNamesWhoDidIt(t *testing.T) {
	t.Parallel()
	me, err := user.Current()
	if err != nil {
		t.Skip("the system has no name for who runs the test")
	}
	file := filepath.Join(t.TempDir(), "audit.log")
	s := servertest.Standalone(t,
		"audit.enable=true", "stage.audit.file="+file,
		"DigestAuthenticationProvider.superDigest=super:lK75jTNcA+U9vtVEw5vB51mj/w4=",
		"admin.viewers=digest:vera:"+strings.Repeat("A", 27)+"=", "admin.operators=ip:127.0.0.1")
	c, ctx := s.Connect(), servertest.Context(t)
	create := func(path string) {
		if _, err := c.Create(ctx, path, nil, 0); err != nil {
			t.Fatal(err)
		}
	}
	create("/nobody")
	for _, credentials := range []string{"ann:hunter2", "super:secret"} {
		if err := c.AddAuth(ctx, "digest", []byte(credentials)); err != nil {
			t.Fatal(err)
		}
	}
	create("/both")
	if _, err := c.SetACL(ctx, "/both", []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: "auth"}}}, -1); err != nil {
		t.Fatal(err)
	}
	s.HTTP("GET", "/commands/stat_reset", "")
	s.HTTP("GET", "/commands/srvr", "", "Authorization", "digest super:secret")
	s.HTTP("GET", "/commands/snapshot", "", "Authorization", "digest super:secret")
	s.HTTP("GET", "/commands/snapshot", "", "Authorization", "digest eve:hunter2")
	s.Word("crst")
	s.Stop()

	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	for line := range strings.Lines(string(text)) {
		_, line, _ = strings.Cut(strings.TrimSuffix(line, "\n"), " INFO audit: ")
		if session, rest, ok := strings.Cut(line, "\t"); ok && strings.HasPrefix(session, "session=0x") {
			line = rest
		}
		lines = append(lines, strings.ReplaceAll(line, "\t", " "))
	}
	const acl = "acl=digest:ann:cdrwa,digest:super:cdrwa"
	want := []string{
		"user=" + me.Username + " operation=serverStart result=success",
		"user=127.0.0.1 ip=127.0.0.1 operation=create znode=/nobody znode_type=persistent result=success",
		"user=127.0.0.1,ann,super ip=127.0.0.1 operation=create znode=/both znode_type=persistent result=success",
		"user=127.0.0.1,ann,super ip=127.0.0.1 operation=setAcl znode=/both " + acl + " result=success",
		"user=127.0.0.1 ip=127.0.0.1 operation=stat_reset result=success",
		"user=127.0.0.1,super ip=127.0.0.1 operation=snapshot result=success",
		"user=127.0.0.1,eve ip=127.0.0.1 operation=snapshot result=failure",
		"user=127.0.0.1 ip=127.0.0.1 operation=connection_stat_reset result=success",
		"user=" + me.Username + " operation=serverStop result=invoked",
	}
	if got := strings.Join(lines, "\n"); got != strings.Join(want, "\n") {
		t.Errorf("got\n%s\nwant\n%s", got, strings.Join(want, "\n"))
	}
}
