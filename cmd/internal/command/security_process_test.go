package command

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
)

// operation is one use of a command on the ensemble of the security page.
type operation struct {
	command string // without the program's name and the connection flags
	want    string // a regular expression for the superuser's output
	code    int    // the superuser's exit code
	access  operationAccess
}

// operationAccess specifies which callers other than the superuser are refused.
type operationAccess int

const (
	notRefused   operationAccess = iota // refusals are not checked
	ownerAllowed                        // all but root and the server's own user on the server's machine
	loginNeeded                         // also these two, if they do not log in or the ACL of / excludes them
)

// operations lists the uses of all commands that operate a running ensemble, in the order in which the superuser runs them.
var operations = []operation{
	{"status", `(?s)3 of 3 voters are in sync.*ensemble id`, 0, notRefused},
	{"status --bundle bundle.tar.gz", `bundle\.tar\.gz`, 0, ownerAllowed},
	{"backup save saved.backup", `saved and verified`, 0, loginNeeded},
	{"backup list", `covers:\n.* to now`, 0, ownerAllowed},
	{"export --zookeeper exported", `exported`, 0, loginNeeded},
	{"history /mine", `for amy`, 0, loginNeeded},
	{"cli delete /mine", `^$`, 0, notRefused},
	{"undelete /mine --yes", `/mine`, 0, loginNeeded},
	{"cli set /mine changed", `^$`, 0, notRefused},
	{"backup restore saved.backup --dry-run --diff", "change /mine\n.*changed.*\n.*for amy", 0, loginNeeded},
	{"backup restore saved.backup --path /mine --yes", `1 changed`, 0, loginNeeded},
	{"backup restore saved.backup --yes", `restored the state`, 0, loginNeeded},
	{"cli leader", `[123]`, 0, notRefused},
	{"rebalance --dry-run", `server 1 has`, 0, ownerAllowed},
	{"cli move-leader 1", `1`, 0, ownerAllowed},
	{"cli who", `admin`, 0, ownerAllowed},
	{"who", `admin`, 0, ownerAllowed},
	{"top", `(?i)session`, 0, ownerAllowed},
	{"cli top", `(?i)session`, 0, ownerAllowed},
	{"trace --for 300ms", `tracing through`, 0, ownerAllowed},
	{"log-level error --for 1s", `configured level`, 0, ownerAllowed},
	{"user list", `NAME +ROLE`, 0, loginNeeded},
	{"limit add --path /unused --rate 5", `limited path /unused`, 0, ownerAllowed},
	{"limit remove --all", `removed all limits`, 0, ownerAllowed},
	{"consumer skip none --yes", `no durable consumer`, 1, ownerAllowed},
	{"codec retire none --yes", `no codec with the id`, 1, ownerAllowed},
	{"recover --dry-run", `leader`, 1, ownerAllowed},
	{"takeover --dry-run", `no Troupe server is following ZooKeeper`, 1, ownerAllowed},
	{"roll --yes", `all servers were restarted and are in sync`, 0, ownerAllowed},
	{"leave 3 --yes", `server 3`, 0, ownerAllowed},
}

// otherCommands need no role: they work on files, start servers, or are ordinary clients.
var otherCommands = []string{
	"backup inspect", "bench", "cert", "compare", "completion", "context", "ensemble", "help", "import", "init", "lock", "log", "new-stage",
	"register", "serve", "snapshot", "version",
	"prepare-rollback", // it sends only the requests of status and leave
	"apply",            // it logs in as admin, and sends only the requests of status, roll and leave
}

// TestEveryCommandIsClassified makes sure that TestSecurityRecipe covers new commands.
func TestEveryCommandIsClassified(t *testing.T) {
	var names []string
	for _, c := range plain.NewRoot().Commands() {
		if c.Name() != "backup" {
			names = append(names, c.Name())
			continue
		}
		for _, sub := range c.Commands() {
			names = append(names, "backup "+sub.Name())
		}
	}
	for _, name := range names {
		operates := slices.ContainsFunc(operations, func(o operation) bool { return strings.HasPrefix(o.command+" ", name+" ") })
		if operates == slices.Contains(otherCommands, name) {
			t.Errorf("troupe %s must be either in operations or in otherCommands", name)
		}
	}
}

// TestSecurityRecipe follows the security page, and then runs every operator command and the console as the page's users. The commands
// get only one client address.
func TestSecurityRecipe(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	r := followRecipe(t)
	admin, amy := r.login(t, "admin"), r.login(t, "amy")
	r.shell(t, r.line("backup save refused.backup", admin))
	t.Run("console", r.checkConsole)
	t.Run("the server's user without a login", func(t *testing.T) { r.checkRefusals(t, loginNeeded, "") })
	t.Run("another user", func(t *testing.T) { r.asAnotherUser(t).checkStranger(t, amy) })
	// The server's user has all rights with any login, until the ACL of / names the administrators.
	r.shell(t, r.line("cli setAcl / sasl:admin:cdrwa,world:anyone:r", admin))
	t.Run("the server's user as amy", func(t *testing.T) { r.checkRefusals(t, loginNeeded, amy) })

	r.shell(t, "echo reconfigEnabled=true >> zoo.cfg") // for leave; roll puts it into effect
	for _, o := range operations {
		if o.command == "cli leader" || o.command == "leave 3 --yes" { // members rejoin after a restore and a restart
			r.awaitHealth(t)
		}
		out, code := r.try(t, r.line(o.command, admin))
		// The machine that runs the test may be short of disk space, which makes the status degraded.
		degraded := strings.HasPrefix(o.command, "status") && code == 1 && strings.Contains(out, "degraded")
		if !degraded && (code != o.code || !regexp.MustCompile(o.want).MatchString(out) || refusal.MatchString(out)) {
			t.Errorf("the superuser: troupe %s: exit code %d, want %d and %q\n%s", o.command, code, o.code, o.want, out)
		}
	}
	if out := r.shell(t, r.line("cli get /mine", amy)); out != "for amy\n" {
		t.Errorf("after all operations, amy reads %q", out)
	}
}

// line returns a command line with the client address and the given flags.
func (r *recipe) line(command, flags string) string {
	flags = fmt.Sprintf("--server %s %s", r.address("2181"), flags)
	if verb, ok := strings.CutPrefix(command, "cli "); ok {
		return fmt.Sprintf("troupe cli %s %s", flags, verb)
	}
	return fmt.Sprintf("troupe %s %s", command, flags)
}

// refusal matches the errors for missing or insufficient credentials.
var refusal = regexp.MustCompile(`requires the role|failed to authenticate`)

// checkRefusals runs the operations with at least the given restriction, once for each set of flags.
func (r *recipe) checkRefusals(t *testing.T, restriction operationAccess, callers ...string) {
	for _, o := range operations {
		if o.access < restriction {
			continue
		}
		for _, flags := range callers {
			command := r.line(strings.Replace(o.command, "restore saved.backup", "restore refused.backup", 1), flags)
			if out, code := r.try(t, command); code == 0 || !refusal.MatchString(out) || strings.Contains(out, "for amy") {
				t.Errorf("%s was not refused: exit code %d\n%s", command, code, out)
			}
		}
	}
}

// checkStranger checks that a caller without a role gets the health summary and nothing else.
func (r *recipe) checkStranger(t *testing.T, ordinaryUser string) {
	r.checkRefusals(t, ownerAllowed, "", ordinaryUser)
	out, _ := r.try(t, r.line("status --json", ""))
	var report struct {
		InSync  int `json:"voters_in_step"`
		Members []struct{ ID int }
	}
	if err := json.Unmarshal([]byte(out), &report); err != nil || report.InSync != 3 || len(report.Members) != 3 ||
		strings.Contains(out, "zk1") {
		t.Errorf("the health summary must show the members, but not their data directories: %v\n%s", err, out)
	}
}

// asAnotherUser returns a recipe whose commands run as an operating system user that the servers do not trust.
func (r *recipe) asAnotherUser(t *testing.T) *recipe {
	if os.Geteuid() != 0 {
		t.Skip("only root can start a process as another user")
	}
	dir, err := os.MkdirTemp("", "troupe-stranger") //nolint:usetesting // the parent of t.TempDir is closed to other users
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	other := &recipe{dir: dir, ports: r.ports, program: dir + "/troupe", uid: 65534}
	r.shell(t, fmt.Sprintf(`cp "$PROGRAM" '%[1]s/troupe' && cp ca.pem amy.jaas refused.backup '%[1]s' && chown -R %d '%[1]s'`, dir, other.uid))
	return other
}

// checkConsole reads amy's node through the console's API.
func (r *recipe) checkConsole(t *testing.T) {
	for _, c := range []struct {
		user, password string
		status         int
		data           string
	}{
		{"amy", r.password(t, "amy"), http.StatusOK, "for amy"},
		{"admin", r.password(t, "admin"), http.StatusOK, "for amy"},
		{"", "", http.StatusForbidden, ""},
		{"amy", "wrong", http.StatusUnauthorized, ""},
	} {
		q, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+r.address("8081")+"/console/api/node?path=/mine", nil)
		if err != nil {
			t.Fatal(err)
		}
		if c.user != "" {
			q.SetBasicAuth(c.user, c.password)
		}
		resp, err := http.DefaultClient.Do(q)
		if err != nil {
			t.Fatal(err)
		}
		var node struct{ Data []byte }
		_ = json.NewDecoder(resp.Body).Decode(&node) // a refusal may be plain text
		_ = resp.Body.Close()
		if resp.StatusCode != c.status || string(node.Data) != c.data {
			t.Errorf("user %q, password %q: %s, data %q", c.user, c.password, resp.Status, node.Data)
		}
	}
}
