package provision

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/persistence/limited"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

const initLong = `Writes the files of a secure ensemble: TLS only, separate CAs for members and clients, required logins, a join token,
the user admin, a root that only admin can change, and daily backups. The command contacts no host and never replaces a key or password.

  DIR/HOST/   zoo.cfg and its files. troupe apply installs them on HOST, and troupe serve DIR/HOST/zoo.cfg runs them here.
  DIR/admin/  The CA keys, admin's password, the shell file env, and a Prometheus configuration. No server needs this directory.

A HOST is the DNS name or the IP address at which clients and the other members reach a member. A member with an IP address
listens only on that address, and one with a DNS name listens on all interfaces. If no interface has the IP address, as with a cloud's
public address, pass --listen-all, and restrict the ports with a firewall. Later hosts inherit it, or can get it alone.

In an existing DIR, --set and --unset change the named hosts, or else all. Other users can see a command line, so put no password there.

--add, --observer and --replace write the directories of further hosts in DIR. They get the remaining hosts' current settings, the files
that those name, and the aliases that all certificates share. --remove and --replace drop hosts, and revoke their certificates in each
member-ca.pem; if members that run in DIR would lose their quorum, that becomes a printed step. These flags also update join,
leader.prefer, unedited host lists in DIR/admin, and bootstrapExpect if the voters fall below or return to their original number.

--encrypt-backups creates the key file DIR/admin/backup.key, gives each host a copy and backup.keyFile, and makes admin/env export
$TROUPE_AGE_KEY_FILE. Without HOST, it applies to the ensemble in DIR, and gives the hosts an existing key file again.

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
	aliases      []string
	set, unset   []string
}

// NewInit returns the init command. The argument is the contents of the file with the Prometheus alerting rules.
func NewInit(alerts string) *cobra.Command {
	i := &initCommand{alerts: alerts}
	c := &cobra.Command{
		Use:   "init HOST... --out DIR",
		Short: "Write the configuration, certificates and secrets of a secure ensemble",
		Long:  initLong,
		Example: "  troupe init zk1 zk2 zk3 --out prod\n  troupe init 127.0.0.11 127.0.0.12 127.0.0.13 --out demo\n" +
			"  troupe init --set maxClientCnxns=200 --out prod\n" +
			"  troupe init zk4 --out prod --replace zk3\n  troupe init --observer zk5 --out prod\n  troupe init --remove zk5 --out prod",
		Args:              i.checkArgs,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              Locked(&i.out, i.run),
	}
	i.settingFlags = i.settings.flags()
	set := c.Flags()
	set.AddFlagSet(i.settingFlags)
	set.StringVar(&i.out, "out", "", "`directory` to write to (required)")
	set.StringArrayVar(&i.set, "set", nil, "give zoo.cfg the setting `KEY=VALUE`; can be repeated")
	set.StringArrayVar(&i.unset, "unset", nil, "remove the setting `KEY` from zoo.cfg; can be repeated")
	set.StringSliceVar(&i.aliases, "alias", nil, "additional DNS `name` or IP address in the new certificates, such as a load balancer's")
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
	if i.settings.EncryptBackups || i.assigns() {
		return cobra.MaximumNArgs(maxHosts)(cmd, args)
	}
	return cobra.RangeArgs(1, maxHosts)(cmd, args)
}

func (i *initCommand) assigns() bool { return len(i.set)+len(i.unset) > 0 }

// exists reports whether the output directory has an ensemble.
func (i *initCommand) exists() bool {
	_, err := os.Stat(filepath.Join(i.out, adminDir, settingsFile))
	return err == nil
}

func (i *initCommand) run(cmd *cobra.Command, args []string) error {
	hosts, err := parseHosts(args)
	aliases, errAliases := parseHosts(i.aliases)
	assignments, errSet := parseAssignments(i.set, i.unset, len(hosts) > 0 && i.exists())
	replaced, errReplaced := parseHosts(i.replace)
	extend := i.add || i.observer || i.remove || cmd.Flags().Changed("replace")
	errFlags := errors.Join(i.check(extend, len(args)), checkDays(cmd.Flags()))
	if err := errors.Join(err, errAliases, errSet, errReplaced, errFlags, i.settings.checkZooKeeper(hosts)); err != nil {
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
	case i.assigns() && (len(hosts) == 0 || i.exists()):
		return i.changeSettings(cmd, hosts, assignments)
	case len(hosts) == 0:
		return i.encryptBackups(cmd)
	case i.remove:
		return i.change(cmd, hostChange{removed: hosts})
	case extend:
		return i.change(cmd, hostChange{
			added: hosts, removed: replaced, observers: i.observer, listenAll: i.settings.ListenAll,
			aliases: aliases,
		})
	}
	return i.create(cmd, hostChange{added: hosts, days: i.days, aliases: aliases, assignments: assignments})
}

// check rejects invalid flags, and flags that would have no effect.
func (i *initCommand) check(extend bool, hosts int) error {
	s, set := &i.settings, i.settingFlags
	var changed []string
	set.VisitAll(func(f *pflag.Flag) {
		forClients := f.Name == "plaintext-clients" || f.Name == "anonymous-clients" || f.Name == "cert-logins"
		forNewHosts := f.Name == "listen-all" && s.ListenAll && extend && !i.remove
		forSet := f.Name == "encrypt-backups" && !s.EncryptBackups && i.assigns()
		if f.Changed && !forNewHosts && !forSet && (!i.finish || !forClients) {
			changed = append(changed, f.Name)
		}
	})
	switch {
	case i.out == "":
		return errors.New("--out is required: the directory to write to")
	case i.assigns() && (i.password || i.finish || extend):
		return errors.New("--set and --unset cannot be combined with another change: run that command first")
	case i.assigns() && (hosts == 0 || i.exists()) && (len(changed)+len(i.aliases) > 0 || i.days != defaultDays):
		return errors.New("for an existing ensemble, --set and --unset accept only --out and HOST")
	case len(i.aliases) > 0 && (hosts == 0 || i.remove):
		return errors.New("--alias applies to new hosts: for existing ones, run troupe cert renew --alias")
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
		return fmt.Errorf("--%s cannot be used when hosts are added or removed: first change the setting with --set, and a new host gets it too",
			changed[0])
	case set.Changed("plaintext-port") && !s.PlaintextClients && !s.following():
		return errors.New("--plaintext-port requires --plaintext-clients")
	case s.NoBackups && set.Changed("backup-dir"):
		return errors.New("--no-backups and --backup-dir are mutually exclusive")
	case s.AnonymousClients && s.CertLogins:
		return errors.New("--anonymous-clients and --cert-logins are mutually exclusive: with the first, no client needs a login")
	}
	return s.check()
}

func (i *initCommand) create(cmd *cobra.Command, c hostChange) error {
	s := &i.settings
	hosts := c.added
	admin, err := filepath.Abs(filepath.Join(i.out, adminDir))
	if err != nil {
		return err
	}
	if i.exists() {
		if s.EncryptBackups {
			return fmt.Errorf("%s already exists: to encrypt the backups of that ensemble, pass only --encrypt-backups and --out",
				filepath.Join(i.out, adminDir))
		}
		return fmt.Errorf("%s already exists and is never overwritten: choose another --out, or pass --add to add hosts to that ensemble",
			filepath.Join(i.out, adminDir))
	}
	if !i.settingFlags.Changed("encrypt-backups") && assigned(c.assignments, backupKeySetting) == "" {
		s.EncryptBackups = leavesDataDisk(cmp.Or(assigned(c.assignments, backupDirSetting), s.BackupDir))
	}
	if s.EncryptBackups && names(c.assignments, backupKeySetting) {
		return cmdline.Usagef("encryption sets %s: to set or remove that key yourself, pass --encrypt-backups=false", backupKeySetting)
	}
	s.Hosts, s.BootstrapExpect, s.Dir, s.RecordsIssued = hosts, len(hosts), admin, true
	s.Aliases = c.aliases
	s.adopt(c.assignments)
	if err := s.check(); err != nil {
		return cmdline.UsageError{Err: err}
	}
	b, err := newEnsemble(i.out, s, i.alerts, &c, Now())
	if err == nil {
		err = commit(cmd, b, "")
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
	i.printStart(out, s.local(), hosts)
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
	if n := s.voters(); n%2 == 0 && n != old.voters() {
		b.warn("%d voters tolerate no more failures than %d: use three or five", n, n-1)
	}
	for _, text := range b.warnings {
		cmd.PrintErrln("warning:", text)
	}
	i.printChange(cmd.OutOrStdout(), s, c)
	return nil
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
