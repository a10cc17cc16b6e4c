package provision

import (
	"bytes"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"text/template"
	"unicode"

	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/limited"
)

// Names in the output directory.
const (
	adminDir      = "admin"
	clientsDir    = "clients"    // in adminDir
	prometheusDir = "prometheus" // in adminDir; also the name of its certificate
	settingsFile  = "ensemble.json"
	tokenFile     = "join-token"
	usersFile     = "initial-users"
	adminUser     = "admin"
)

// settings are the arguments of `troupe init`. They are stored in settingsFile for later changes of the hosts.
type settings struct {
	Hosts           []host `json:"hosts"`
	Observers       []host `json:"observers,omitempty"` // a subset of Hosts; the stored list counts only for hosts without a zoo.cfg
	BootstrapExpect int    `json:"bootstrap_expect"`
	// Dir is the absolute path of the admin's directory at the time of `troupe init`.
	Dir string `json:"dir"`

	ClientPort   int `json:"client_port"`
	QuorumPort   int `json:"quorum_port"`
	ElectionPort int `json:"election_port"`
	AdminPort    int `json:"admin_port"`
	MetricsPort  int `json:"metrics_port"`

	PlaintextClients bool   `json:"plaintext_clients"`
	PlaintextPort    int    `json:"plaintext_port"`
	AnonymousClients bool   `json:"anonymous_clients"`
	CertLogins       bool   `json:"cert_logins"`
	RequireCerts     bool   `json:"require_client_certs"`
	OpenRoot         bool   `json:"open_root"`
	NoBackups        bool   `json:"no_backups"`
	BackupDir        string `json:"backup_dir"`

	EncryptBackups bool `json:"encrypt_backups,omitempty"`
	ListenAll      bool `json:"listen_all,omitempty"`

	Aliases []host `json:"aliases,omitempty"`

	LeaderPrefer   []string `json:"leader_prefer,omitempty"`
	FollowerCommit bool     `json:"follower_commit"` // true if the stored settings lack it

	FollowZooKeeper []string `json:"follow_zookeeper,omitempty"` // empty once the migration is finished

	RecordsIssued bool `json:"records_issued,omitempty"` // issuedFile has existed from the start
}

type portFlag struct {
	name     string
	value    *int
	fallback int
	usage    string
}

func (s *settings) ports() []portFlag {
	return []portFlag{
		{"client-port", &s.ClientPort, 2281, "`port` for TLS clients"},
		{"plaintext-port", &s.PlaintextPort, 2181, "`port` for --plaintext-clients and --follow-zookeeper"},
		{"quorum-port", &s.QuorumPort, 2888, "`port` for replication between members"},
		{"election-port", &s.ElectionPort, 3888, "`port` for elections and calls between members"},
		{"admin-port", &s.AdminPort, 8080, "HTTPS `port` of the console and the admin server"},
		{"metrics-port", &s.MetricsPort, 7000, "HTTPS `port` for Prometheus"},
	}
}

// flags returns the flags that set s.
func (s *settings) flags() *pflag.FlagSet {
	set := pflag.NewFlagSet("", pflag.ContinueOnError)
	set.BoolVar(&s.PlaintextClients, "plaintext-clients", false, "also accept clients without TLS, on --plaintext-port")
	set.BoolVar(&s.AnonymousClients, "anonymous-clients", false, "accept clients that do not log in; ACLs and roles still apply")
	set.BoolVar(&s.CertLogins, "cert-logins", false, "accept a client certificate instead of a password, for clients without SASL")
	set.BoolVar(&s.RequireCerts, "require-client-certs", false, "require a certificate from every TLS client")
	set.BoolVar(&s.OpenRoot, "open-root", false, "leave the ACL of / open, so that every client can create top-level nodes")
	set.BoolVar(&s.ListenAll, "listen-all", false, "listen on all interfaces even if HOST is an IP address, as a translated address requires")
	set.BoolVar(&s.NoBackups, "no-backups", false, "do not schedule backups")
	set.StringVar(&s.BackupDir, "backup-dir", "./backups", "`directory` for scheduled backups, ideally on a share, or s3://BUCKET/PREFIX")
	set.BoolVar(&s.EncryptBackups, "encrypt-backups", false, "encrypt backups; the default for an absolute or s3:// directory")
	set.StringSliceVar(&s.FollowZooKeeper, "follow-zookeeper", nil, "migrate from the ZooKeeper servers at these quorum `addresses`")
	set.StringSliceVar(&s.LeaderPrefer, "leader-prefer", nil, "the `hosts` that should lead, such as all but a distant tie-breaker")
	set.BoolVar(&s.FollowerCommit, "follower-commit", true, "save a round trip between three members; =false sets followerCommit=false")
	for _, p := range s.ports() {
		set.IntVar(p.value, p.name, p.fallback, p.usage)
	}
	return set
}

func (s *settings) check() error {
	used := map[int]string{}
	for _, p := range s.ports() {
		if p.value == &s.PlaintextPort && !s.PlaintextClients && !s.following() {
			continue
		}
		if *p.value < 1 || *p.value > 65535 {
			return fmt.Errorf("invalid --%s %d; allowed: 1 to 65535", p.name, *p.value)
		}
		if other, taken := used[*p.value]; taken {
			return fmt.Errorf("--%s and --%s are both %d: each needs its own port", other, p.name, *p.value)
		}
		used[*p.value] = p.name
	}
	dir := s.BackupDir
	unusual := func(r rune) bool { return r == '\\' || r > unicode.MaxASCII || unicode.IsControl(r) }
	if err := bucket.Check(dir); err != nil {
		return fmt.Errorf("invalid --backup-dir: %w", err)
	}
	if dir == "" || dir != strings.TrimSpace(dir) || strings.ContainsFunc(dir, unusual) ||
		!bucket.IsURL(dir) && (strings.Contains(dir, "://") || !path.IsAbs(dir) && !filepath.IsLocal(dir)) {
		return fmt.Errorf("invalid --backup-dir %q: expected a directory on the members or an s3:// URL, in ASCII and without backslashes", dir)
	}
	return nil
}

// checkPreferred verifies that --leader-prefer names only hosts of the ensemble.
func (s *settings) checkPreferred(hosts []host) error {
	for _, entry := range s.LeaderPrefer {
		if h, _ := parseHost(entry); indexOf(hosts, h) < 0 {
			return fmt.Errorf("invalid --leader-prefer %q: expected one of the HOST arguments", entry)
		}
	}
	return nil
}

// loadSettings reads the settings in a directory that `troupe init` has written.
func loadSettings(dir string) (*settings, error) {
	path := filepath.Join(dir, adminDir, settingsFile)
	text, err := limited.ReadText(path, limited.Text)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s does not exist: name the directory that troupe init has written", path)
	}
	if err != nil {
		return nil, err
	}
	s := &settings{FollowerCommit: true}
	if err := json.Unmarshal(text, s); err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	err = s.check()
	for _, h := range slices.Concat(s.Hosts, s.Aliases) {
		err = errors.Join(err, h.check())
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	s.EncryptBackups = s.EncryptBackups || hasBackupKey(dir) // the stored settings may lack the field
	for _, h := range s.Hosts {
		configs, _ := readConfigs(dir, []host{h}) // a damaged file must not prevent a renewal, or the replacement of its host
		for _, c := range configs {
			s.Observers = slices.DeleteFunc(s.Observers, func(o host) bool { return o == h })
			if strings.EqualFold(strings.TrimSpace(c.get("peerType")), "observer") {
				s.Observers = append(s.Observers, h)
			}
		}
	}
	return s, nil
}

func (s *settings) encode() ([]byte, error) {
	text, err := json.MarshalIndent(s, "", "  ")
	return append(text, '\n'), err
}

// Addresses returns the address of every host at a port.
func (s *settings) Addresses(port int) []string {
	list := make([]string, len(s.Hosts))
	for i, h := range s.Hosts {
		list[i] = h.withPort(port)
	}
	return list
}

// ListenAddress returns the only address that a host listens on, or "" for all interfaces.
func (s *settings) ListenAddress(h host) string {
	if s.ListenAll {
		return ""
	}
	return h.listenAddress()
}

// memberAddress returns a host's address in the form of join.address and of a server.N line.
func (s *settings) memberAddress(h host) string {
	return fmt.Sprintf("%s:%d:%d", h.Bracketed(), s.QuorumPort, s.ElectionPort)
}

//go:embed templates
var templateFiles embed.FS

// render executes the template of a generated file. The host is used only by zoo.cfg.
func (s *settings) render(name string, h host) ([]byte, error) {
	return s.renderBlock(name, name+".tmpl", h)
}

// renderBlock executes one block of a generated file's template.
func (s *settings) renderBlock(name, block string, h host) ([]byte, error) {
	t, err := template.New(name+".tmpl").Funcs(template.FuncMap{"join": strings.Join, "quote": text.ShellWord}).
		ParseFS(templateFiles, "templates/"+name+".tmpl")
	if err != nil {
		return nil, err
	}
	var text bytes.Buffer
	err = t.ExecuteTemplate(&text, block, map[string]any{"S": s, "Host": h})
	return text.Bytes(), err
}
