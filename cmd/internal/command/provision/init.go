package provision

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/persistence/limited"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

const initLong = `Writes the files of a secure ensemble: TLS only, separate CAs for members and clients, required logins, a join token,
the user admin, a root that only admin can change, and daily backups. The command contacts no host and never replaces a key or password.

  DIR/HOST/   zoo.cfg and its files. Run troupe serve DIR/HOST/zoo.cfg, or copy the files to /etc/troupe on HOST.
  DIR/admin/  The CA keys, admin's password, the shell file env, and a Prometheus configuration. No server needs this directory.

A HOST is the DNS name or the IP address at which clients and the other members reach a member. A member with an IP address
listens only on that address, and one with a DNS name listens on all interfaces. If no interface has the IP address, as with a cloud's
public address, pass --listen-all, and restrict the ports with a firewall. It also applies to hosts that you add later, and can be
passed with --add, --observer or --replace for only those hosts.

--add, --observer and --replace write the directories of further hosts in DIR. They get the remaining hosts' current settings, the files
that those name, and the aliases that all certificates share. --remove and --replace drop hosts, and revoke their certificates in each
member-ca.pem; if members that run in DIR would lose their quorum, that becomes a printed step. These flags also change join= in each
zoo.cfg, bootstrapExpect if the voters fall below or return to their original number, the settings in DIR/admin, and unedited host lists
in admin/env and the Prometheus configuration.

--encrypt-backups creates the key file DIR/admin/backup.key, gives each host a copy and backup.keyFile, and makes admin/env export
$TROUPE_AGE_KEY_FILE. It is the default for an absolute or s3:// --backup-dir, unless you pass --encrypt-backups=false. Without HOST,
it applies to the ensemble in DIR, and gives the hosts an existing key file again. See troupe help backup-and-restore.

With --follow-zookeeper, the members copy a running ZooKeeper, and also accept clients without TLS or a login. After troupe takeover,
--finish-migration changes each zoo.cfg in DIR to the usual settings, and keeps your other edits. Pass --plaintext-clients,
--anonymous-clients or --cert-logins to either command if clients need them afterward. See troupe help migration.

See troupe help deployment. Exit code: 0 written; 1 failed, and nothing was changed; 2 invalid arguments.`

// maxHosts is the number of server ids.
const maxHosts = 254

type initCommand struct {
	settings     settings
	settingFlags *pflag.FlagSet
	alerts       string
	out          string
	days         int
	add          bool
	observer     bool
	remove       bool
	finish       bool
	force        bool
	password     bool
	replace      []string
}

// NewInit returns the init command. The argument is the contents of the file with the Prometheus alerting rules.
func NewInit(alerts string) *cobra.Command {
	i := &initCommand{alerts: alerts}
	c := &cobra.Command{
		Use:   "init HOST... --out DIR",
		Short: "Write the configuration, certificates and secrets of a secure ensemble",
		Long:  initLong,
		Example: "  troupe init zk1 zk2 zk3 --out prod\n  troupe init 127.0.0.11 127.0.0.12 127.0.0.13 --out demo\n" +
			"  troupe init zk4 --out prod --replace zk3\n  troupe init --observer zk5 --out prod\n  troupe init --remove zk5 --out prod",
		Args:              i.checkArgs,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              locked(&i.out, i.run),
	}
	i.settingFlags = i.settings.flags()
	set := c.Flags()
	set.AddFlagSet(i.settingFlags)
	set.StringVar(&i.out, "out", "", "`directory` to write to (required)")
	set.BoolVar(&i.add, "add", false, "add the hosts to the ensemble in --out")
	set.BoolVar(&i.observer, "observer", false, "like --add, but the hosts never vote; the default if --replace names only observers")
	set.BoolVar(&i.remove, "remove", false, "drop the hosts from the ensemble in --out, and revoke them")
	set.StringSliceVar(&i.replace, "replace", nil, "like --add, and --remove for this `host`")
	set.BoolVar(&i.finish, "finish-migration", false, "end --follow-zookeeper in the files of the ensemble in --out; takes no HOST")
	set.BoolVar(&i.force, "force", false, "change hosts despite an unrevoked certificate, or differing secrets")
	set.BoolVar(&i.password, "update-password", false, "make the hosts' files in --out start an empty ensemble with admin/password")
	addDays(set, &i.days)
	_ = c.MarkFlagDirname("out") // fails only for an unknown flag
	return c
}

func (i *initCommand) checkArgs(cmd *cobra.Command, args []string) error {
	if i.finish || i.password {
		return cobra.ExactArgs(0)(cmd, args)
	}
	if i.settings.EncryptBackups {
		return cobra.MaximumNArgs(maxHosts)(cmd, args)
	}
	return cobra.RangeArgs(1, maxHosts)(cmd, args)
}

func (i *initCommand) run(cmd *cobra.Command, args []string) error {
	hosts, err := parseHosts(args)
	replaced, errReplaced := parseHosts(i.replace)
	extend := i.add || i.observer || i.remove || cmd.Flags().Changed("replace")
	errFlags := errors.Join(i.check(extend, len(args)), checkDays(cmd.Flags()))
	if err := errors.Join(err, errReplaced, errFlags, i.settings.checkZooKeeper(hosts)); err != nil {
		return cmdline.UsageError{Err: err}
	}
	if err := i.settings.checkPreferred(hosts); err != nil {
		return cmdline.UsageError{Err: err}
	}
	if i.settings.ListenAll && len(hosts) > 1 && slices.ContainsFunc(hosts, host.loopback) {
		return cmdline.Usagef("--listen-all cannot be used if one of several hosts is a loopback address: " +
			"members on one machine would need the same ports")
	}
	_, release := operate.Context(cmd) // Ctrl-C must not interrupt the writing, which takes only a moment
	defer release()
	switch {
	case i.password:
		return i.updatePassword(cmd)
	case i.finish:
		return i.finishMigration(cmd)
	case len(hosts) == 0:
		return i.encryptBackups(cmd)
	case i.remove:
		return i.change(cmd, hostChange{removed: hosts})
	case extend:
		return i.change(cmd, hostChange{added: hosts, removed: replaced, observers: i.observer, listenAll: i.settings.ListenAll})
	}
	return i.create(cmd, hosts)
}

// check rejects invalid flags, and flags that would have no effect.
func (i *initCommand) check(extend bool, hosts int) error {
	s, set := &i.settings, i.settingFlags
	var changed []string
	set.VisitAll(func(f *pflag.Flag) {
		forClients := f.Name == "plaintext-clients" || f.Name == "anonymous-clients" || f.Name == "cert-logins"
		forNewHosts := f.Name == "listen-all" && s.ListenAll && extend && !i.remove
		if f.Changed && !forNewHosts && (!i.finish || !forClients) {
			changed = append(changed, f.Name)
		}
	})
	switch {
	case i.out == "":
		return errors.New("--out is required: the directory to write to")
	case i.password && (i.finish || extend || len(changed) > 0 || i.days != defaultDays):
		return errors.New("--update-password accepts only --out")
	case i.finish && (extend || len(changed) > 0 || i.days != defaultDays):
		return errors.New("--finish-migration accepts only --out, --plaintext-clients, --anonymous-clients and --cert-logins")
	case s.EncryptBackups && (extend || (hosts == 0 && (len(changed) > 1 || i.days != defaultDays))):
		return errors.New("for an existing ensemble, --encrypt-backups accepts only --out, and no HOST")
	case i.force && !extend:
		return errors.New("--force requires --add, --observer, --remove or --replace")
	case i.remove && (i.add || i.observer || len(i.replace) > 0):
		return errors.New("--remove cannot be used with --add, --observer or --replace")
	case extend && len(changed) > 0:
		return fmt.Errorf("--%s cannot be used when hosts are added or removed: edit the zoo.cfg of each host in %s, and a new host gets the "+
			"same settings", changed[0], i.out)
	case set.Changed("plaintext-port") && !s.PlaintextClients && !s.following():
		return errors.New("--plaintext-port requires --plaintext-clients")
	case s.NoBackups && set.Changed("backup-dir"):
		return errors.New("--no-backups and --backup-dir are mutually exclusive")
	case s.AnonymousClients && s.CertLogins:
		return errors.New("--anonymous-clients and --cert-logins are mutually exclusive: with the first, no client needs a login")
	}
	return s.check()
}

func (i *initCommand) create(cmd *cobra.Command, hosts []host) error {
	s := &i.settings
	admin, err := filepath.Abs(filepath.Join(i.out, adminDir))
	if err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(admin, settingsFile)); err == nil {
		if s.EncryptBackups {
			return fmt.Errorf("%s already exists: to encrypt the backups of that ensemble, pass only --encrypt-backups and --out",
				filepath.Join(i.out, adminDir))
		}
		return fmt.Errorf("%s already exists and is never overwritten: choose another --out, or pass --add to add hosts to that ensemble",
			filepath.Join(i.out, adminDir))
	}
	if !i.settingFlags.Changed("encrypt-backups") {
		s.EncryptBackups = s.backupsLeaveDataDisk()
	}
	s.Hosts, s.BootstrapExpect, s.Dir, s.RecordsIssued = hosts, len(hosts), admin, true
	b, err := newEnsemble(i.out, s, i.alerts, i.days, Now())
	if err == nil {
		err = b.commit()
	}
	if err != nil {
		return err
	}
	if len(hosts)%2 == 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: %d members tolerate no more failures than %d: use three or five\n", len(hosts), len(hosts)-1)
	}
	if slices.ContainsFunc(hosts, func(h host) bool { return h.loopback() != hosts[0].loopback() }) {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning: some hosts are loopback addresses, which members on other machines cannot reach")
	}
	out := cmd.OutOrStdout()
	i.printStart(out, hosts)
	fmt.Fprintf(out, "\nThe ensemble starts when all hosts are running. Then use it as admin:\n\n  . %s\n  troupe status\n", i.envPath())
	fmt.Fprintf(out, "\nThe console is at https://%s/. Keep %s private, and back it up: it has the CA keys and admin's password.\n",
		hosts[0].withPort(s.AdminPort), filepath.Join(i.out, adminDir))
	if s.EncryptBackups {
		fmt.Fprint(out, backupKeyAdvice(i.out))
	}
	if s.following() {
		i.printMigration(out)
	}
	return nil
}

func (i *initCommand) change(cmd *cobra.Command, c hostChange) error {
	old, err := loadSettings(i.out)
	if err != nil {
		return err
	}
	if old.following() {
		return errors.New("the hosts cannot change during a migration: first run troupe takeover and troupe init --finish-migration, with " +
			"--plaintext-clients and --anonymous-clients if clients still need them")
	}
	if len(c.removed) > 0 && !cmd.Flags().Changed("observer") {
		c.observers = !slices.ContainsFunc(c.removed, func(h host) bool { return indexOf(old.Observers, h) < 0 })
	}
	c.days = i.days
	b, s, err := changeHosts(i.out, old, &c, Now())
	if err != nil {
		return err
	}
	if other := otherToken(i.out, s.Hosts); other != "" && len(c.added) > 0 {
		b.risk("the new hosts get the join token in %s, but %s is different: if the ensemble uses that one, copy it to admin's directory "+
			"first, or they cannot join", filepath.Join(i.out, adminDir, tokenFile), other)
	}
	if err := operate.RequireForce(cmd, b.risks, i.force); err != nil {
		return err
	}
	if err := b.commit(); err != nil {
		return err
	}
	if old.expected() == 1 && len(c.added) > 0 {
		b.warn("a host with bootstrapExpect=1 would bootstrap a second, empty ensemble if it lost its disk, until it has its new zoo.cfg")
	}
	for _, entry := range old.LeaderPrefer {
		if h, _ := parseHost(entry); indexOf(c.removed, h) >= 0 {
			b.warn("%s was a preferred leader: update leader.prefer in each zoo.cfg, and run troupe roll", strings.ToLower(entry))
		}
	}
	if n := s.voters(); n%2 == 0 && n != old.voters() {
		b.warn("%d voters tolerate no more failures than %d: use three or five", n, n-1)
	}
	for _, text := range b.warnings {
		cmd.PrintErrln("warning:", text)
	}
	i.printChange(cmd.OutOrStdout(), c, s.voters())
	return nil
}

// printChange prints the steps that apply a change to the running ensemble.
func (i *initCommand) printChange(out io.Writer, c hostChange, voters int) {
	if len(c.added) > 0 {
		i.printStart(out, c.added)
	} else {
		fmt.Fprintf(out, "Updated %s.\n", i.out)
	}
	if len(c.removed) > 0 {
		fmt.Fprintf(out, "\nFirst remove the old members, and stop them if they are running:\n\n  . %s\n", i.envPath())
	}
	for _, h := range c.removed {
		fmt.Fprintf(out, "  troupe leave %s\n", h.canonical())
	}
	if len(c.removed) > 0 {
		i.printRevocation(out, c)
	}
	fmt.Fprintln(out)
	if len(c.added) > 0 {
		fmt.Fprintln(out, "Start one host at a time; it joins the running ensemble. Check it with troupe status.")
	}
	restart := "No restart is needed."
	switch {
	case c.resized && voters < 3:
		restart = "Then run troupe roll --force, because bootstrapExpect has changed too. With fewer than three voters, writes stop briefly."
	case c.resized:
		restart = "Then run troupe roll, because bootstrapExpect has changed too."
	}
	fmt.Fprintln(out, "The join= line in the zoo.cfg of each earlier host has changed: copy that file to its host.", restart)
	fmt.Fprintf(out, "Give Prometheus the new targets in %s.\n", filepath.Join(i.out, adminDir, prometheusDir))
}

// printRevocation prints the steps that follow the departure of the removed hosts.
func (i *initCommand) printRevocation(out io.Writer, c hostChange) {
	if c.revokeLater {
		fmt.Fprintf(out, "\nTheir certificates are still valid, because the members that run in %s need them for a quorum until then. "+
			"Afterward, revoke them:\n\n", i.out)
		for _, h := range c.removed {
			fmt.Fprintf(out, "  troupe cert revoke %s --dir %s\n", h, text.ShellWord(i.out))
		}
	}
	fmt.Fprint(out, "\nThen copy member-ca.pem to every remaining host, from that host's directory. It revokes the old members' "+
		"certificates,\nwhich a host accepts until it has the file. Delete their directories:\n\n")
	for _, h := range c.removed {
		fmt.Fprintf(out, "  rm -r -- %s\n", text.ShellWord(filepath.Join(i.out, string(h))))
	}
}

// otherToken returns the path of a host's join token that differs from the one in the admin's directory, or "" if there is none.
func otherToken(dir string, hosts []host) string {
	original, _ := limited.ReadFile(filepath.Join(dir, adminDir, tokenFile), limited.Text) // changeHosts has just read it
	decode := func(file []byte) string { return strings.TrimSpace(textfile.TrimSecret(textfile.ToUTF8(file))) }
	for _, h := range hosts {
		path := filepath.Join(dir, string(h), tokenFile)
		if token, err := limited.ReadFile(path, limited.Text); err == nil && decode(token) != decode(original) {
			return path
		}
	}
	return ""
}

func (i *initCommand) printStart(out io.Writer, hosts []host) {
	fmt.Fprintf(out, "Wrote %s. Copy the files of each host to its /etc/troupe (see troupe help deployment), or run:\n\n", i.out)
	for _, h := range hosts {
		fmt.Fprintf(out, "  troupe serve %s\n", text.ShellWord(filepath.Join(i.out, string(h), "zoo.cfg")))
	}
}

func (i *initCommand) envPath() string {
	path := filepath.Join(i.out, adminDir, "env")
	if strings.HasPrefix(path, "-") {
		path = "./" + path
	}
	return text.ShellWord(path)
}
