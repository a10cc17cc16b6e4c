package provision

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/limited"
)

const (
	backupKeyFile    = "backup.key" // the original is in adminDir, and each host has a copy
	backupKeySetting = "backup.keyFile"
	backupDirSetting = "backup.dir"
)

// leavesDataDisk reports whether backups in a directory may be stored apart from the data. Only a local one is known to be next to it.
func leavesDataDisk(dir string) bool {
	return bucket.IsURL(dir) || (dir != "" && !filepath.IsLocal(dir))
}

// checkEncryption refuses assignments that have left a host's backups off its data disk without a key, unless the user has chosen that.
func (i *initCommand) checkEncryption(c *hostConfig, list []assignment) error {
	dir := c.get(backupDirSetting)
	hasKey := c.get(backupKeySetting) != ""
	declined := i.settingFlags.Changed("encrypt-backups") // the only valid value is false
	switch {
	case declined && hasKey:
		return fmt.Errorf("the backups of %s are encrypted: to end that, also pass --unset %s", c.host, backupKeySetting)
	case !declined && !hasKey && leavesDataDisk(dir) && (names(list, backupDirSetting) || names(list, backupKeySetting)):
		return fmt.Errorf("without %s, anyone who can read %s could read all data: first get a key with "+
			"troupe init --encrypt-backups --out %s, or pass --encrypt-backups=false", backupKeySetting, text.Printable(dir), text.ShellWord(i.out))
	}
	return nil
}

func backupKeyPath(dir string) string { return filepath.Join(dir, adminDir, backupKeyFile) }

func backupKeyAdvice(dir string) string {
	return fmt.Sprintf("\nBackups are encrypted, and cannot be restored without the key %s. Keep a copy of it, apart from the backups.\n",
		backupKeyPath(dir))
}

// readBackupKey returns the original key file, or nil if no host has a key either. It fails if a host's copy has a key that the original
// lacks, because a backup may need that key.
func readBackupKey(dir string, hosts []host) ([]byte, error) {
	path := backupKeyPath(dir)
	original, err := limited.ReadFile(path, limited.Keys)
	if err == nil {
		_, err = encryption.Parse(path, original)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, h := range hosts {
		own := filepath.Join(dir, string(h), backupKeyFile)
		s, err := limited.ReadFile(own, limited.Keys)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		known := identities(original)
		for key := range identities(s) {
			if !known[key] {
				return nil, fmt.Errorf("%s has a key that is not in %s: add it there or, if no backup needs it, delete the host's file; "+
					"then run troupe init --encrypt-backups --out %s", own, path, text.ShellWord(dir))
			}
		}
	}
	return original, nil
}

// identities returns the lines of a key file that are not comments.
func identities(s []byte) map[string]bool {
	keys := map[string]bool{}
	for line := range strings.Lines(textfile.TrimSecret(textfile.ToUTF8(s))) {
		if key := strings.TrimSpace(line); key != "" && !strings.HasPrefix(key, "#") {
			keys[key] = true
		}
	}
	return keys
}

// inheritBackupKey returns the original key file for new hosts. If it is missing or incomplete, the result is empty, and inheritFiles
// copies the file of the existing hosts.
func (b *batch) inheritBackupKey(hosts []host) []file {
	key, err := readBackupKey(b.dir, hosts)
	if err != nil {
		b.risk("%v", err)
	}
	if key == nil {
		return nil
	}
	for _, h := range hosts {
		path := filepath.Join(b.dir, string(h), backupKeyFile)
		if own, err := limited.ReadFile(path, limited.Keys); err == nil && !bytes.Equal(own, key) {
			b.risk("the new hosts get %s, but the copies of other hosts differ: run troupe init --encrypt-backups --out %s",
				backupKeyPath(b.dir), text.ShellWord(b.dir))
		}
	}
	return []file{{path: backupKeyFile, mode: secret, data: key}}
}

// encryptBackups gives the hosts of an existing ensemble the original key file. It creates a key only if the ensemble has never had one.
func (i *initCommand) encryptBackups(cmd *cobra.Command) error {
	s, err := loadSettings(i.out)
	if err != nil {
		return err
	}
	configs, errConfigs := readConfigs(i.out, s.Hosts)
	key, errKey := readBackupKey(i.out, s.Hosts)
	if err := errors.Join(errConfigs, errKey); err != nil {
		return err
	}
	b := &batch{dir: i.out}
	for _, c := range configs {
		name := c.get(backupKeySetting)
		if name != "" && localName(name) != backupKeyFile {
			return fmt.Errorf("%s already has %s=%s: put the keys of that file into %s, remove the setting, and repeat this command",
				b.configPath(c.host), backupKeySetting, name, backupKeyPath(i.out))
		}
		s.EncryptBackups = s.EncryptBackups || name != ""
	}
	if key == nil {
		if s.EncryptBackups {
			return fmt.Errorf("%s is missing, and a new key could not decrypt the existing backups: copy it back from a host", backupKeyPath(i.out))
		}
		if key, err = encryption.Generate(); err != nil {
			return err
		}
		b.add(secret, key, adminDir, backupKeyFile) // first, so that the repetition of an interrupted command uses the same key
	}
	needsRestart := false // a changed key file is reloaded
	for _, c := range configs {
		if c.get(backupKeySetting) == "" {
			needsRestart = true
			c.set(backupKeySetting, "./"+backupKeyFile)
		}
		b.replace(secret, key, string(c.host), backupKeyFile)
		b.replace(c.mode, []byte(c.text), string(c.host), configFile)
	}
	for _, h := range s.Hosts {
		if !b.has(filepath.Join(string(h), configFile)) {
			b.warn("%s has no zoo.cfg in %s: give that host %s, and set %s", h, i.out, backupKeyPath(i.out), backupKeySetting)
		}
	}
	b.exportBackupKey()
	s.EncryptBackups = true
	stored, err := s.encode()
	if err != nil {
		return err
	}
	b.replace(public, stored, adminDir, settingsFile)
	return commit(cmd, b, fmt.Sprintf("Updated %s. %s%s", i.out, s.applyAdvice(i.out, needsRestart), backupKeyAdvice(i.out)))
}

// exportBackupKey adds the line of the template to the file env, and keeps the user's edits.
func (b *batch) exportBackupKey() {
	const (
		variable = "TROUPE_AGE_KEY_FILE"
		export   = "\nexport " + variable + `="$troupe_admin_dir/` + backupKeyFile + `"`
		lastLine = "\nunset troupe_admin_dir"
	)
	path := filepath.Join(b.dir, adminDir, "env")
	text, _ := limited.ReadFile(path, limited.Keys) // an unreadable file causes the warning
	switch env := string(text); {
	case strings.Contains(env, export):
	case strings.Contains(env, lastLine) && !strings.Contains(env, variable):
		b.replace(secret, []byte(strings.Replace(env, lastLine, export+lastLine, 1)), adminDir, "env")
	default:
		b.warn("%s was edited or removed, so it was not updated: set %s to the path of %s yourself", path, variable, backupKeyPath(b.dir))
	}
}

// hasBackupKey reports whether the admin's directory has a key file.
func hasBackupKey(dir string) bool {
	_, err := os.Lstat(backupKeyPath(dir))
	return err == nil
}
