package command

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// recipe is an ensemble that was set up by the commands in the first section of the manual's security page. Only the ports and the
// tool that creates the certificates differ.
type recipe struct {
	dir     string
	ports   map[string]string // from the page's port to the one in use
	program string            // runs the commands, but not the servers
	uid     uint32            // the user that runs the commands; 0 means the current user
}

// commandProgram limits the race detector to the servers, because an instrumented command is slow to start.
func commandProgram(t *testing.T) string {
	t.Helper()
	if actortest.RaceDetector {
		return servertest.Binary(t)
	}
	return cmdtest.Executable(t)
}

// recipePorts matches the ports of the page's ensemble.
var recipePorts = regexp.MustCompile(`\b(218[1-3]|[23]88[89]|[23]890|808[1-3])\b`)

// followRecipe runs the page's commands, and returns while the servers are running.
func followRecipe(t *testing.T) *recipe {
	t.Helper()
	page, _ := testManual.FindPage("security")
	_, section, _ := strings.Cut(page.Text, "\n## Set up a secure ensemble\n")
	section, _, _ = strings.Cut(section, "\n## ")
	r := &recipe{dir: t.TempDir(), program: commandProgram(t), ports: map[string]string{}}
	free := servertest.FreePorts(t, 12)
	section = recipePorts.ReplaceAllStringFunc(section, func(port string) string {
		if r.ports[port] == "" {
			r.ports[port] = strconv.Itoa(free[len(r.ports)])
		}
		return r.ports[port]
	})
	ca := certtest.New(t, "authority")
	r.shell(t, fmt.Sprintf("cp '%s' ca.pem && cp '%s' server.pem && touch ca.key server.key", ca.Trust(),
		ca.Store(certtest.Named("server", "localhost"))))
	r.shell(t, "cp ca.pem members-ca.pem && cp server.pem member.pem && touch members-ca.key")
	servers := 0
	for line := range strings.Lines(strings.ReplaceAll(section, "\\\n", "")) {
		command, isCommand := strings.CutPrefix(strings.TrimSpace(line), "$ ")
		switch {
		case !isCommand, strings.HasPrefix(command, "openssl "), strings.HasPrefix(command, "cat "):
		case strings.HasPrefix(command, "troupe serve "):
			r.command(t, cmdtest.Executable(t), strings.Fields(strings.TrimSuffix(command, "&"))[1:]...).Start()
			servers++
		default:
			if strings.Contains(command, "troupe ") {
				r.awaitHealth(t)
			}
			r.shell(t, command)
		}
	}
	if servers != 3 {
		t.Fatalf("the security page starts %d servers, want 3", servers)
	}
	return r
}

// command prepares a process in the recipe's directory. It inherits no credentials from the user who runs the test.
func (r *recipe) command(t *testing.T, name string, args ...string) *cmdtest.Process {
	t.Helper()
	p := cmdtest.Command(t, name, args...).Env("HOME="+r.dir, "PROGRAM="+r.program)
	p.Cmd.Dir = r.dir
	if r.uid != 0 {
		p.Cmd.SysProcAttr.Credential = &syscall.Credential{Uid: r.uid, Gid: r.uid}
	}
	return p
}

// try runs a shell command, in which troupe stands for the test binary.
func (r *recipe) try(t *testing.T, command string) (output string, code int) {
	t.Helper()
	result := r.command(t, "sh", "-c", `troupe() { "$PROGRAM" "$@"; }; `+command).Run()
	return result.Output, result.Code
}

// shell runs a shell command that must succeed.
func (r *recipe) shell(t *testing.T, command string) string {
	t.Helper()
	out, code := r.try(t, command)
	if code != 0 {
		t.Fatalf("%s: exit code %d\n%s", command, code, out)
	}
	return out
}

// address returns the address that replaces a port of the page.
func (r *recipe) address(port string) string { return net.JoinHostPort("localhost", r.ports[port]) }

// awaitHealth waits until all members are in sync. It needs no credentials.
func (r *recipe) awaitHealth(t *testing.T) {
	t.Helper()
	pace := time.NewTicker(250 * time.Millisecond) // each attempt starts a process
	defer pace.Stop()
	servertest.Await(t, "all members are in sync", func() error {
		if out, _ := r.try(t, "troupe status --json --server "+r.address("2181")); !strings.Contains(out, `"voters_in_step": 3`) {
			<-pace.C
			return errors.New(out)
		}
		return nil
	})
}

// password returns the password that the page gives to a user.
func (r *recipe) password(t *testing.T, user string) string {
	t.Helper()
	m := regexp.MustCompile(`user_` + user + `="(.*?)"`).FindStringSubmatch(r.shell(t, "cat jaas.conf"))
	if m == nil {
		t.Fatalf("the security page has no user %s", user)
	}
	return m[1]
}

// login writes a JAAS file for a user of the page, and returns the flags that connect as that user.
func (r *recipe) login(t *testing.T, user string) string {
	t.Helper()
	text := fmt.Sprintf("Client { org.apache.zookeeper.server.auth.DigestLoginModule required username=%q password=%q; };\n",
		user, r.password(t, user))
	if err := os.WriteFile(filepath.Join(r.dir, user+".jaas"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return "--tls-trust-store ca.pem --jaas " + user + ".jaas"
}
