//go:build haproxy

package failover

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/freeport"
)

// TestCuratorBehindHAProxy follows the section "Load balancers" of the manual's page "Networks". The CI step networks runs it.
func TestCuratorBehindHAProxy(t *testing.T) {
	for name, profile := range map[string]servertest.Profile{"from init": servertest.Production, "without TLS": servertest.Plain} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := &scene{T: t}
			s.e = servertest.New(t, servertest.Options{
				Voters: 3, Profile: profile, Program: servertest.TroupeAt(os.Getenv("INTEROP_BINARY")), Keys: s.balancerKeys(),
			})
			if profile == servertest.Production {
				s.run("cert", "renew", "--alias", "localhost", "--dir", filepath.Dir(s.e.AdminDir()))
			}
			s.e.StartAll()
			balancer := s.startHAProxy()
			curator := s.startCurator(balancer)
			fmt.Fprintln(curator.input, "check")
			session, _, _ := strings.Cut(servertest.Receive(t, "Curator connects", curator.lines), " ")
			want := session + " " + balancer

			for i := 1; i <= 3; i++ {
				leader := s.memberOf(session) // each failure then forces a reconnect
				s.moveLeader(leader)
				leader.Kill()
				curator.expect("check", want, fmt.Sprint("after failure ", i))
				leader.Start()
				s.e.AwaitServing()
			}
			operator := "--server=" + balancer
			if profile == servertest.Plain { // without logins, only a local user has a role
				operator = "--admin=" + s.e.Members[0].AdminAddress()
			}
			s.run("roll", "--yes", operator)
			curator.expect("check", want, "after the rolling restart")
			s.run("status", operator)
		})
	}
}

func (s *scene) run(args ...string) {
	s.Helper()
	_, err := s.e.Run(args...)
	s.must(err)
}

func (s *scene) moveLeader(to *servertest.Member) {
	s.e.AwaitLinks()
	if s.e.Leader() != to {
		s.run("cli", "move-leader", fmt.Sprint(to.ID))
	}
	to.AwaitMode("leader")
	s.e.AwaitServing()
}

// listing returns the first block of a language in the section "Load balancers".
func (s *scene) listing(language string) string {
	page, err := os.ReadFile("../../../../cmd/troupe/manual/networks.md")
	s.must(err)
	found := regexp.MustCompile("(?s)## Load balancers\n.*?```" + language + "\n(.*?)```").FindSubmatch(page)
	if found == nil {
		s.Fatalf("the page has no %s block for load balancers", language)
	}
	return string(found[1])
}

func (s *scene) balancerKeys() map[string]string {
	keys := map[string]string{}
	for _, line := range strings.Fields(s.listing("properties")) {
		key, value, _ := strings.Cut(line, "=")
		keys[key] = value
	}
	return keys
}

// startHAProxy runs the page's configuration with this ensemble's addresses, and returns the address for clients.
func (s *scene) startHAProxy() string {
	ports, release, err := freeport.Reserve(1)
	s.must(err)
	s.Cleanup(release)
	address := net.JoinHostPort("localhost", strconv.Itoa(ports[0]))
	edits := []string{"zk.example.com:2281", address}
	if s.e.Profile() == servertest.Production {
		edits = append(edits, "/etc/haproxy", s.e.AdminDir())
	} else {
		edits = append(edits, "check-ssl ca-file /etc/haproxy/member-ca.pem", "")
	}
	for i, m := range s.e.Members {
		_, adminPort, _ := net.SplitHostPort(m.AdminAddress())
		edits = append(edits, fmt.Sprintf("zk%d:2281", i+1), m.Address()+" port "+adminPort)
	}
	file := filepath.Join(s.TempDir(), "haproxy.cfg")
	s.must(os.WriteFile(file, []byte(strings.NewReplacer(edits...).Replace(s.listing("haproxy"))), 0o600))
	s.start("HAProxy", exec.Command("haproxy", "-db", "-f", file))
	return address
}

func (s *scene) startCurator(address string) *process {
	options := []string{"-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", os.Getenv("INTEROP_CLASSPATH")}
	program := []string{"balanced.Main", address}
	if s.e.Profile() == servertest.Production {
		password, err := os.ReadFile(filepath.Join(s.e.AdminDir(), "password"))
		s.must(err)
		program = append(program, "admin:"+strings.TrimSpace(string(password)))
		options = append(options, "-Dzookeeper.client.secure=true",
			"-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
			"-Dzookeeper.ssl.trustStore.location="+filepath.Join(s.e.AdminDir(), "member-ca.pem"))
	}
	return s.start("Curator", exec.Command("java", slices.Concat(options, program)...))
}

// memberOf returns the member to which a session is connected. The id is decimal.
func (s *scene) memberOf(session string) *servertest.Member {
	for _, m := range s.e.Members {
		if strings.Contains(m.HTTP("GET", "/commands/connections", "").Body, session) {
			return m
		}
	}
	s.Fatalf("no member has a connection of session %s", session)
	return nil
}
