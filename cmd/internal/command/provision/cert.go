package provision

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

const certLong = `Issues, renews and revokes certificates with the CAs that troupe init created. The commands work on the files in
--dir and contact no host. Each certificate gets a new private key, which is stored in the same PEM file.
For Java, a client also gets client.p12, whose password is in client.p12.password, and member-ca.p12, which opens with any password.
A certificate never outlives its CA. These commands and troupe init wait for each other, or warn if DIR cannot be locked, as on Windows.

A member uses a renewed certificate for new connections as soon as its file is replaced, without a restart.

See troupe help tls. Exit code: 0 done; 1 failed, and nothing was changed; 2 invalid arguments.`

// clientName matches the names that are valid as a directory and need no escaping in an x509 identity.
var clientName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._@-]{0,63}$`)

// A holder is a member or a client that has a certificate.
type holder struct {
	kind kind
	name string
}

// path returns the holder's keystore, relative to the output directory.
func (h holder) path() string {
	if h.kind == client {
		return filepath.Join(clientDir(h.name), client.keyStore())
	}
	return filepath.Join(h.name, member.keyStore())
}

type certCommand struct {
	dir        string
	days       int
	renewDays  int // 0 keeps the lifetime of each certificate
	aliases    []string
	superseded bool
	only       string // the kind of CA to rotate; empty means both
}

// NewCert returns the cert command.
func NewCert() *cobra.Command {
	c := &certCommand{}
	root := &cobra.Command{
		Use: "cert", Short: "Issue, renew and revoke certificates, and replace their CAs", Long: certLong,
		Example: "  troupe cert client billing --dir prod\n  troupe cert renew zk1 --dir prod\n  troupe cert list --dir prod",
	}
	root.PersistentFlags().StringVar(&c.dir, "dir", ".", "`directory` that troupe init has written")
	_ = root.MarkPersistentFlagDirname("dir") // fails only for an unknown flag
	clients := &cobra.Command{
		Use: "client NAME...", Short: "Issue a client certificate with the identity x509:CN=NAME, in DIR/admin/clients/NAME",
		Example: "  troupe cert client billing --dir prod", Args: cobra.MinimumNArgs(1), RunE: c.writing(c.issueClients),
	}
	members := &cobra.Command{
		Use: "member HOST...", Short: "Issue only the certificate of a new member; troupe init --add writes all of its files",
		Example: "  troupe cert member zk4 --dir prod", Args: cobra.MinimumNArgs(1), RunE: c.writing(c.issueMembers),
	}
	renew := &cobra.Command{
		Use: "renew [HOST or NAME...]", Short: "Replace the certificates of the named members and clients, or of all but the revoked",
		Example: "  troupe cert renew --dir prod\n  troupe cert renew zk1 --alias zk.example.com --dir prod", RunE: c.writing(c.renew),
		Args: cobra.ArbitraryArgs,
	}
	for _, sub := range []*cobra.Command{clients, members, renew} {
		sub.ValidArgsFunction = cobra.NoFileCompletions
		if sub != clients {
			sub.Flags().StringSliceVar(&c.aliases, "alias", nil, "additional DNS `name` or IP address of the members; renewals keep it")
		}
	}
	addDays(clients.Flags(), &c.days)
	addDays(members.Flags(), &c.days)
	addRenewDays(renew.Flags(), &c.renewDays)
	revoke := &cobra.Command{
		Use: "revoke HOST or NAME or FILE...", Short: "Revoke the certificates of members and clients", Long: revokeLong,
		Example: "  troupe cert revoke billing --dir prod\n  troupe cert revoke zk1 --superseded --dir prod",
		Args:    cobra.MinimumNArgs(1), RunE: Locked(&c.dir, c.revoke),
	}
	revoke.Flags().BoolVar(&c.superseded, "superseded", false, "revoke only the certificates that a renewal has replaced")
	rotate := &cobra.Command{
		Use: "rotate-ca trust|issue|finish", Short: "Replace the CAs in three steps", Long: rotateLong,
		Example: "  troupe cert rotate-ca trust --dir prod", Args: cobra.ExactArgs(1), ValidArgs: []string{"trust", "issue", "finish"},
		RunE: Locked(&c.dir, c.rotate),
	}
	rotate.Flags().StringVar(&c.only, "ca", "", "replace only the CA of this `kind`: member or client")
	addRenewDays(rotate.Flags(), &c.renewDays)
	root.AddCommand(clients, members, renew, revoke, rotate, &cobra.Command{
		Use: "list", Short: "List the certificates in the directory with their expiry dates",
		Example: "  troupe cert list --dir prod", Args: cobra.NoArgs, RunE: c.list,
	})
	return root
}

// A planner adds the files of a subcommand to a batch, and returns the holders of the new certificates.
type planner func(b *batch, names []string, aliases []host) ([]holder, error)

// writing returns a subcommand that writes the planned files and lists them.
func (c *certCommand) writing(plan planner) func(*cobra.Command, []string) error {
	return Locked(&c.dir, func(cmd *cobra.Command, names []string) error {
		err := checkDays(cmd.Flags())
		var aliases []host
		for _, text := range c.aliases {
			h, invalid := parseHost(text)
			aliases, err = append(aliases, h), errors.Join(err, invalid)
		}
		if err != nil {
			return cmdline.UsageError{Err: err}
		}
		s, err := loadSettings(c.dir)
		if err != nil {
			return err
		}
		b := &batch{dir: c.dir}
		holders, err := plan(b, names, aliases)
		if err == nil {
			err = commit(cmd, b, "")
		}
		if err == nil {
			err = c.print(cmd, holders)
		}
		if err != nil {
			return err
		}
		if slices.ContainsFunc(holders, func(h holder) bool { return h.kind == client || indexOf(s.Hosts, host(h.name)) < 0 }) {
			fmt.Fprintln(cmd.OutOrStdout(), "\nCopy each file that is not for a host of this ensemble to the machine that uses it.")
		}
		if slices.ContainsFunc(holders, func(h holder) bool { return h.kind == member && indexOf(s.Hosts, host(h.name)) >= 0 }) {
			fmt.Fprint(cmd.OutOrStdout(), "\n", s.applyAdvice(c.dir, false))
		}
		return nil
	})
}

// commit writes a batch, and then prints report.
func commit(cmd *cobra.Command, b *batch, report string) error {
	_, release := operate.Context(cmd) // Ctrl-C must not interrupt the writing, which takes only a moment
	defer release()
	err := b.commit()
	if err == nil {
		fmt.Fprint(cmd.OutOrStdout(), report)
		for _, text := range b.warnings {
			fmt.Fprintln(cmd.ErrOrStderr(), "warning:", text)
		}
	}
	return err
}

// load reads what the directory records about its certificates.
func (c *certCommand) load() (*settings, *ledger, []holder, error) {
	s, err := loadSettings(c.dir)
	if err != nil {
		return nil, nil, nil, err
	}
	l, errLedger := loadLedger(c.dir)
	holders, errHolders := holdersIn(c.dir, s)
	return s, l, holders, errors.Join(errLedger, errHolders)
}

// checkNew returns an error if the holder has a certificate.
func (c *certCommand) checkNew(h holder) error {
	path := filepath.Join(c.dir, h.path())
	if _, err := os.Lstat(path); err == nil {
		return fmt.Errorf("%s already exists: replace it with troupe cert renew %s", path, h.name)
	}
	return nil
}

func (c *certCommand) issueClients(b *batch, names []string, _ []host) ([]holder, error) {
	issuer, err := loadCA(c.dir, client)
	if err != nil {
		return nil, err
	}
	_, missing := readCertificate(filepath.Join(c.dir, adminDir, member.caFile()))
	trust, err := readTrust(c.dir, adminDir, member.caFile())
	if err := cmp.Or(missing, err); err != nil {
		return nil, err
	}
	trustStore := encodePEM(trust.Trusted, trust.CRLs...)
	var holders []holder
	for _, name := range names {
		h := holder{client, name}
		if !clientName.MatchString(name) {
			return nil, cmdline.Usagef("invalid client name %q: use up to 64 ASCII letters, digits and . _ @ -, and start "+
				"with a letter or a digit", name)
		}
		if slices.Contains(holders, h) {
			return nil, cmdline.Usagef("duplicate client name %q", name)
		}
		if err := errors.Join(c.checkNew(h), b.addClient(name, issuer, trustStore, c.days, Now())); err != nil {
			return nil, err
		}
		holders = append(holders, h)
	}
	return holders, nil
}

func (c *certCommand) issueMembers(b *batch, names []string, aliases []host) ([]holder, error) {
	hosts, err := parseHosts(names)
	if err != nil {
		return nil, cmdline.UsageError{Err: err}
	}
	issuer, errCA := loadCA(c.dir, member)
	l, errLedger := loadLedger(c.dir)
	if err := errors.Join(errCA, errLedger); err != nil {
		return nil, err
	}
	var holders []holder
	for _, name := range hosts {
		h := holder{member, string(name)}
		keyStore, err := issuer.issue(l.subject(h, aliases), c.days, Now())
		if err := errors.Join(err, c.checkNew(h)); err != nil {
			return nil, err
		}
		b.add(secret, keyStore, h.path())
		holders = append(holders, h)
	}
	return holders, nil
}

func (c *certCommand) renew(b *batch, names []string, aliases []host) ([]holder, error) {
	s, l, holders, err := c.load()
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if !slices.ContainsFunc(holders, func(h holder) bool { return h.is(name) }) {
			return nil, fmt.Errorf("no member or client in %s is named %q: troupe cert list shows the names", c.dir, name)
		}
	}
	if len(names) > 0 {
		holders = slices.DeleteFunc(holders, func(h holder) bool { return !slices.ContainsFunc(names, h.is) })
	} else {
		holders = slices.DeleteFunc(holders, l.isRevoked)
	}
	if len(aliases) > 0 && !slices.ContainsFunc(holders, func(h holder) bool { return h.kind == member }) {
		return nil, cmdline.Usagef("--alias applies only to members")
	}
	for _, h := range holders {
		issuer, err := loadCA(c.dir, h.kind)
		if err != nil {
			return nil, err
		}
		keyStore, err := issuer.issue(l.subject(h, aliases), cmp.Or(c.renewDays, l.lifetime(h)), Now())
		if err != nil {
			return nil, err
		}
		b.replace(secret, keyStore, h.path())
		if h.kind == client {
			b.refreshTrust(clientDir(h.name))
		}
	}
	b.checkMembers(s, holders)
	return holders, nil
}

// checkMembers warns about the members whose directories do not match the list of hosts. The batch must have all of its files.
func (b *batch) checkMembers(s *settings, holders []holder) {
	for _, h := range holders {
		isHost := indexOf(s.Hosts, host(h.name)) >= 0
		switch _, err := os.Stat(filepath.Join(b.dir, h.name, member.caFile())); {
		case h.kind != member:
		case isHost && err != nil:
			b.warn("the host %s has no truststores in %s: give it member-ca.pem and client-ca.pem from %s",
				h.name, filepath.Join(b.dir, h.name), filepath.Join(b.dir, adminDir))
		case !isHost && b.has(h.path()):
			b.warn("%s got a new member certificate, but is not a host of this ensemble: if it was removed or replaced, run troupe cert "+
				"revoke %[1]s and delete %s", h.name, filepath.Join(b.dir, h.name))
		}
	}
}

func (h holder) is(name string) bool {
	parsed, err := parseHost(name)
	return h.name == name || h.kind == member && err == nil && parsed.canonical() == host(h.name).canonical()
}

// subject returns the subject of a holder's next certificate. A member keeps the names in its last one.
func (l *ledger) subject(h holder, aliases []host) subject {
	if h.kind == client {
		return subject{name: h.name}
	}
	var kept []host
	if certs := l.of(h); len(certs) > 0 {
		kept = alternativeNames(certs[len(certs)-1])
	}
	return memberSubject(host(h.name), append(kept, aliases...)...)
}

// holdersIn returns the hosts of the ensemble, and all other members and clients that have a certificate in the directory.
func holdersIn(out string, s *settings) ([]holder, error) {
	var holders []holder
	for _, h := range s.Hosts {
		holders = append(holders, holder{member, string(h)})
	}
	for _, k := range []kind{member, client} {
		dir := out
		if k == client {
			dir = filepath.Join(out, adminDir, clientsDir)
		}
		entries, err := os.ReadDir(dir)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		for _, entry := range entries {
			h := holder{k, entry.Name()}
			valid := k == member && host(h.name).check() == nil || k == client && clientName.MatchString(h.name) && h.name != prometheusDir
			if _, err := os.Stat(filepath.Join(out, h.path())); err == nil && valid && !slices.Contains(holders, h) {
				holders = append(holders, h)
			}
		}
	}
	return append(holders, holder{client, prometheusDir}), nil
}

func (c *certCommand) list(cmd *cobra.Command, _ []string) error {
	_, _, holders, err := c.load()
	if err != nil {
		return err
	}
	err = c.print(cmd, holders, member, client)
	for _, k := range []kind{member, client} {
		a, unusable := loadAuthority(c.dir, k) // the keys may be kept elsewhere
		if unusable != nil || a.next == nil {
			continue
		}
		step := "issue"
		if a.switched() {
			step = "finish"
		}
		fmt.Fprintf(cmd.OutOrStdout(), "The %s CA is being replaced. The next step is: troupe cert rotate-ca %s\n", k, step)
	}
	return err
}

// readCertificate returns the first certificate in a PEM file.
func readCertificate(path string) (*x509.Certificate, error) {
	c, err := readPEM(path)
	if len(c.Trusted) > 0 {
		return c.Trusted[0], nil
	}
	_, missing := os.Stat(path)
	return nil, cmp.Or(missing, err, fmt.Errorf("read %s: the file contains no PEM certificate", path))
}

func alternativeNames(cert *x509.Certificate) []host {
	var names []host
	for _, name := range cert.DNSNames {
		names = append(names, host(name))
	}
	for _, ip := range cert.IPAddresses {
		names = append(names, host(ip.String()))
	}
	return names
}
