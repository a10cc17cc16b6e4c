package server

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/keeperfiles"
	"github.com/troupekeeper/troupe/persistence/limited"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/process"
	"github.com/troupekeeper/troupe/server/stages"
)

// check implements serve --check and the check before a restart. It writes nothing to disk and opens none of the server's ports.
func check(o Options, warnings []config.Warning) error {
	strict := process.ByOperator()
	if strict {
		if err := process.BecomeOwner(o.Config.Data.Dir, os.Stderr); err != nil {
			return err
		}
		for _, w := range warnings {
			fmt.Fprintln(os.Stderr, "warning:", text.PrintableLines(w.String()))
		}
	}
	if strict {
		warnOfMissingAddresses(o.Config, os.Stderr)
	}
	if problems := fileProblems(o, strict); len(problems) > 0 {
		return &config.Error{Problems: problems}
	}
	if err := checkReleases(o.Config, anyMember); err != nil {
		return err
	}
	if strict {
		if err := checkMemberCertificate(o.Config); errors.Is(err, tlsconfig.ErrClientKey) {
			fmt.Fprintln(os.Stderr, "warning: other members may reject ssl.quorum.client.keyStore.location:", text.Printable(err.Error()))
		} else if err != nil {
			fmt.Fprintln(os.Stderr, "warning: other members may reject ssl.quorum.keyStore.location:", text.Printable(err.Error()))
		}
		if err := checkBucket(o.Config.Backup.Dir); err != nil {
			fmt.Fprintln(os.Stderr, "warning: with this process's AWS settings, backups to backup.dir fail:", err)
		}
	}
	return process.ConfirmCheck(os.Stdout)
}

// checkMemberCertificate returns why a member with the same truststore would reject this server. That is only a warning, because members
// may have different truststores, and may accept a name that DNS maps to the address.
func checkMemberCertificate(c *config.Config) error {
	source, err := c.QuorumTLS.Source(func() []string { return nil }, func(error) {})
	if err != nil || source == nil {
		return err
	}
	host := c.Join.Address
	if rest, ok := strings.CutPrefix(host, "["); ok {
		host, _, _ = strings.Cut(rest, "]")
	} else {
		host, _, _ = strings.Cut(host, ":")
	}
	return source.CheckOwn(host)
}

// fileCheck collects problems, at most one for each key.
type fileCheck struct {
	c        *config.Config
	problems []config.Problem
}

// fileProblems loads the configuration's files with the functions that a start uses. Unless strict is true, it returns no problem if the
// server would start.
func fileProblems(o Options, strict bool) []config.Problem {
	c := o.Config
	k := &fileCheck{c: c}
	active, err := c.ActiveStages(o.Stages)
	k.add(err)
	if err == nil {
		k.codecs(active)
		k.add(checkAuditFiles(c, active, strict))
	}
	if obstacle := process.JoinObstacle(); obstacle != "" && c.Pending() {
		k.add(c.Wrong("join", obstacle))
	}
	k.add(checkTakenOver(disk.OSFS{}, c))
	k.add(checkStandalone(disk.OSFS{}, c))
	k.security(&Server{o: o, config: c})
	keys, err := o.backupKeys()
	k.add(err)
	k.key("dataDir", process.DataDir(c.Data.Dir, !c.Data.DirAutocreate))
	if c.Data.LogDir != c.Data.Dir {
		k.key("dataLogDir", process.DataDir(c.Data.LogDir, !c.Data.DirAutocreate))
	}
	if c.Logging.File != "" {
		k.key("log.file", process.Appendable(c.Logging.File))
	}
	if !strict && len(k.problems) == 0 {
		return nil
	}
	// A loader stops at its first bad file, and the files of a feature that is turned off have no loader.
	for _, s := range c.Settings() {
		if s.Value != "" && c.IsSet(s.Key) && namesInputFile(s.Key) {
			k.key(s.Key, process.Readable(s.Value))
		}
	}
	k.key("dataDir", keeperfiles.Check(disk.OSFS{}, c.Data.Dir))
	if c.Backup.Dir != "" && !bucket.IsURL(c.Backup.Dir) {
		k.key("backup.dir", process.Directory(c.Backup.Dir, false))
	}
	for _, file := range []string{c.File, c.Ensemble.DynamicFile} {
		if file != "" { // Load may have read it as root
			k.add(process.Readable(file))
		}
	}
	if o.Restore != "" && o.Restore != "-" {
		k.add(checkRestore(&o, keys))
	}
	return k.problems
}

// codecs checks that the stages include the codecs which the running server has found recorded.
func (k *fileCheck) codecs(active []custom.Active) {
	for _, record := range process.RequiredCodecs() {
		if record.MissingFrom(active) {
			k.add(errors.New(record.Problem()))
		}
	}
}

// checkAuditFiles returns an error if the audit log cannot be opened. Unless strict is true, it ignores a stage with the policy pass,
// without which the server works. The stage's Validate cannot do this, because the result depends on the user and the data directories.
func checkAuditFiles(c *config.Config, active []custom.Active, strict bool) error {
	isFile := func(k custom.Key) bool { return k.Name == stages.AuditFileKey && k.Kind == custom.KeyText }
	for _, s := range active {
		audits := (s.ID == stages.AuditID || s.ID == stages.AuditSessionsID) && slices.ContainsFunc(s.Keys, isFile)
		if !audits || (!strict && s.Policy == custom.PassOn) || s.Settings.Text(stages.AuditFileKey) == "" {
			continue
		}
		file := s.Settings.Text(stages.AuditFileKey)
		err := process.Appendable(file)
		if err != nil && (!errors.Is(err, fs.ErrNotExist) || !createsDirectory(c, filepath.Dir(file))) {
			return c.Wrong("stage."+s.ID+"."+stages.AuditFileKey, err.Error())
		}
	}
	return nil
}

// createsDirectory reports whether a directory is a data directory or one of its ancestors, which a start creates.
func createsDirectory(c *config.Config, dir string) bool {
	return slices.ContainsFunc([]string{c.Data.Dir, c.Data.LogDir}, func(data string) bool {
		dir, _ := filepath.Abs(dir) // without a working directory, the checks of the data directories fail
		data, _ = filepath.Abs(data)
		return strings.HasPrefix(data+"/", dir+"/")
	})
}

// checkRestore returns an error if the backup or the backup directory of --restore cannot be opened.
func checkRestore(o *Options, keys *encryption.Keys) error {
	fsys := bucket.Mount(context.Background(), disk.OSFS{}, o.Restore)
	switch dir, err := o.restoresDirectory(fsys); {
	case err != nil:
		return err
	case dir:
		c, err := archive.Place{FS: fsys, Backups: o.Restore, Keys: keys}.Catalog(context.Background(), false)
		if err == nil && len(c.Backups) == 0 {
			err = fmt.Errorf("--restore: %s has no backups", o.Restore)
			if c.KeyMissing {
				err = fmt.Errorf("--restore: %s", c.Problems[len(c.Problems)-1])
			}
		}
		return err
	case bucket.IsURL(o.Restore) || strings.HasSuffix(o.Restore, encryption.Suffix):
		f, err := keys.FS(fsys).Open(o.Restore)
		if err != nil {
			return err
		}
		return f.Close()
	}
	return process.Readable(o.Restore)
}

// checkBucket returns why backup.dir cannot be listed, if it is a bucket. That is only a warning, because the server starts anyway, and
// because the service may have other AWS_* variables than the operator's shell.
func checkBucket(dir string) (err error) {
	if bucket.IsURL(dir) {
		_, err = bucket.Mount(context.Background(), disk.OSFS{}, dir).ReadDir(dir)
	}
	return err
}

// namesInputFile omits the keys passwordPath, whose values Settings redacts. The loader of a store reads its password file.
func namesInputFile(key string) bool {
	suffixes := []string{"Store.location", ".crl.location", ".tokenFile", ".login.config", ".krb5.conf"}
	return slices.ContainsFunc(suffixes, func(suffix string) bool { return strings.HasSuffix(key, suffix) })
}

// security loads the certificates, logins and secrets that are in use.
func (k *fileCheck) security(s *Server) {
	c, ignore := k.c, func(error) {}
	schemes, err := s.schemes()
	if err == nil {
		_, err = authRegistry(c, func(string, error) {}, schemes...)
	}
	k.add(err)
	if c.UsesClientTLS() {
		_, err = c.ClientTLSSource(ignore)
		k.add(err)
	}
	if c.Ensemble.Distributed() || c.Joining() || len(c.Follow.Servers) > 0 {
		noHosts := func() []string { return nil }
		_, err = c.QuorumLogin(noHosts, ignore)
		k.add(err)
		_, err = c.QuorumTLS.Source(noHosts, ignore)
		k.add(err)
		_, err = c.JoinToken()
		k.add(err)
	}
	if path := c.SASL.InitialUsers; path != "" {
		str, err := limited.ReadText(path, limited.Text)
		if err == nil {
			_, err = users.Parse([]byte(textfile.TrimSecret(str)))
		}
		k.key("users.initialFile", err)
	}
	if c.Admin.Enabled && c.AdminTLS.Used() {
		_, err = c.AdminTLSSource(ignore)
		k.add(err)
	}
	if c.Metrics.Enabled && c.AdminTLS.MetricsPort >= 0 {
		_, err = c.MetricsTLSSource(ignore)
		k.add(err)
	}
}

// key records an error, if there is one, as a problem with a key.
func (k *fileCheck) key(name string, err error) {
	if err != nil {
		k.add(k.c.Wrong(name, err.Error()))
	}
}

func (k *fileCheck) add(err error) {
	if err == nil {
		return
	}
	wrong := &config.Error{Problems: []config.Problem{{Text: err.Error()}}}
	errors.As(err, &wrong)
	for _, p := range wrong.Problems {
		if !slices.ContainsFunc(k.problems, func(o config.Problem) bool { return o.Key == p.Key && (p.Key != "" || o.Text == p.Text) }) {
			k.problems = append(k.problems, p)
		}
	}
}
