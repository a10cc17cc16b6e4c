package servertest

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
)

// Profile selects where the configuration of an ensemble comes from. A *Profile is a flag.Value.
type Profile int

const (
	// Plain is a configuration that this package writes: plaintext, without logins or backups, and with short ticks.
	Plain Profile = iota
	// Production is the output of troupe init; see the package comment.
	Production
)

var profileNames = []string{Plain: "plain", Production: "production"}

// String returns the name that Set accepts.
func (p Profile) String() string { return profileNames[p] }

// Set implements flag.Value.
func (p *Profile) Set(name string) error {
	i := slices.Index(profileNames, name)
	if i < 0 {
		return fmt.Errorf("use %s", strings.Join(profileNames, " or "))
	}
	*p = Profile(i)
	return nil
}

// productionProcs is the GOMAXPROCS that server.TuneRuntime selects on a machine with eight CPUs. It determines the number of event loops.
const productionProcs = 8 + 2

// admin is the first user of an ensemble from troupe init.
type admin struct {
	user, password string
	tls            *tls.Config
}

// Profile returns Options.Profile.
func (e *Ensemble) Profile() Profile { return e.options.Profile }

// AdminDir returns the directory in which troupe init has put the CAs, the password and the file env. Its parent is the value of --out.
func (e *Ensemble) AdminDir() string { return filepath.Join(e.dir, "admin") }

// provision creates the files of the founders.
func (e *Ensemble) provision() {
	e.t.Helper()
	voters, observers := e.Founders()[:e.options.Voters], e.Founders()[e.options.Voters:]
	p := voters[0].ports
	flags := []string{
		"--client-port", strconv.Itoa(p.client), "--quorum-port", strconv.Itoa(p.quorum), "--election-port", strconv.Itoa(p.election),
		"--admin-port", strconv.Itoa(p.admin), "--metrics-port", strconv.Itoa(p.metrics),
	}
	e.runInit(voters, append(flags, e.options.InitFlags...)...)
	if len(observers) > 0 {
		e.Add(observers...)
	}
	for _, m := range observers {
		m.Set(fmt.Sprint("myid=", m.ID)) // observers start together, and would get their ids in any order
	}
	e.admin = e.readAdmin()
}

// Add creates the files of spares with troupe init --add. Each of them joins the ensemble when it starts. Add needs Production.
func (e *Ensemble) Add(spares ...*Member) {
	e.t.Helper()
	e.runInit(spares, "--add")
}

// Replace is like Add, but uses --replace, which also drops the old member from the lists of hosts and revokes its certificate.
// It does not change the membership.
func (e *Ensemble) Replace(old, spare *Member) {
	e.t.Helper()
	e.runInit([]*Member{spare}, "--replace", old.IP())
}

// Deploy copies the named files, or all, from Dir to HostDir, as an operator copies them to a host. After the first call, which must
// precede the member's first start, a change in Dir has no effect until it is deployed.
func (m *Member) Deploy(names ...string) {
	m.e.t.Helper()
	m.deployed = true
	m.e.must(os.MkdirAll(m.HostDir(), 0o755))
	if len(names) == 0 {
		entries, err := os.ReadDir(m.Dir())
		m.e.must(err)
		for _, entry := range entries {
			if filepath.Join(m.Dir(), entry.Name()) != m.logFile() {
				names = append(names, entry.Name())
			}
		}
	}
	for _, name := range names {
		text, err := os.ReadFile(filepath.Join(m.Dir(), name))
		m.e.must(err)
		m.e.must(os.WriteFile(filepath.Join(m.HostDir(), name), text, 0o600))
	}
}

func (e *Ensemble) runInit(members []*Member, flags ...string) {
	e.t.Helper()
	if e.options.Profile != Production {
		e.t.Fatal("troupe init needs the production profile: use Member.Configure")
	}
	args := append([]string{"init", "--out", e.dir}, flags...)
	for _, m := range members {
		args = append(args, m.IP())
	}
	_, err := e.runTroupe(e.options.Program.env, args)
	e.must(err)
	for _, m := range members {
		m.setKeys(e.options.Keys)
		if m.Observer {
			m.Set("peerType=observer")
		}
	}
}

// readAdmin returns the login that the operator's commands use.
func (e *Ensemble) readAdmin() *admin {
	e.t.Helper()
	env := Keys(e.Env()...)
	a := &admin{user: env["TROUPE_SASL_USER"], password: env["TROUPE_SASL_PASSWORD"], tls: &tls.Config{RootCAs: x509.NewCertPool()}}
	trusted, err := os.ReadFile(env["TROUPE_TLS_TRUST_STORE"])
	e.must(err)
	a.tls.RootCAs.AppendCertsFromPEM(trusted)
	if keyStore := env["TROUPE_TLS_KEY_STORE"]; keyStore != "" {
		pair, err := tls.LoadX509KeyPair(keyStore, keyStore)
		e.must(err)
		a.tls.Certificates = []tls.Certificate{pair}
	}
	return a
}

// TLS returns the settings with which clients verify the members, or nil with the plain profile. It may be called on any goroutine.
func (e *Ensemble) TLS() *tls.Config {
	if e.admin == nil {
		return nil
	}
	settings := e.admin.tls.Clone()
	settings.Time = e.options.Program.now
	trusted, err := os.ReadFile(filepath.Join(e.AdminDir(), "member-ca.pem")) // troupe cert rotate-ca changes it
	if err == nil {
		settings.RootCAs = settings.RootCAs.Clone()
		settings.RootCAs.AppendCertsFromPEM(trusted)
	}
	return settings
}

// SASL returns the login of the first admin, or nil with the plain profile. It may be called on any goroutine.
func (e *Ensemble) SASL() sasl.Mechanism {
	if e.admin == nil {
		return nil
	}
	return digestmd5.NewClient(digestmd5.Clients, e.admin.user, e.admin.password)
}

// Env returns the environment variables with which a troupe command reaches the ensemble, each of the form "NAME=value". With Production,
// they are the ones that the file admin/env currently exports.
func (e *Ensemble) Env() []string {
	e.t.Helper()
	if e.options.Profile != Production {
		return []string{"TROUPE_SERVER=" + e.ConnectString()}
	}
	load := exec.Command("sh", "-c", `. "$0" && env`, filepath.Join(e.AdminDir(), "env"))
	load.Env = []string{"PATH=" + os.Getenv("PATH")}
	out, err := load.CombinedOutput()
	if err != nil {
		e.t.Fatalf("load admin/env: %v\n%s", err, out)
	}
	env := slices.DeleteFunc(strings.Split(string(out), "\n"), func(line string) bool { return !strings.HasPrefix(line, "TROUPE_") })
	return append(env, e.options.Program.env...)
}

// Run runs a command of the binary in Options.Program with Env, on the host of the test's clients. It returns the standard output even if
// the command fails. The error includes all output.
func (e *Ensemble) Run(args ...string) (stdout string, err error) {
	e.t.Helper()
	return e.runTroupe(e.Env(), args)
}

func (e *Ensemble) runTroupe(env, args []string) (string, error) {
	e.t.Helper()
	if e.options.Program == nil || e.options.Program.binary == "" {
		e.t.Fatalf("run troupe %s: Options.Program is not a Troupe binary", strings.Join(args, " "))
	}
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(Context(e.t), e.options.Program.binary, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = e.dir, &stdout, &stderr
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + e.dir}, env...)
	err := e.startCommand(nil, cmd)
	if err == nil {
		err = cmd.Wait()
	}
	if err != nil {
		err = fmt.Errorf("troupe %s: %w\n%s%s", strings.Join(args, " "), err, &stdout, &stderr)
	}
	return stdout.String(), err
}
