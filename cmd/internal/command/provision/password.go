package provision

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/persistence/limited"
)

// updatePassword gives the first admin in the hosts' files the password in the admin's directory, so that a rebuilt ensemble starts with
// it, and not with one that has been replaced.
func (i *initCommand) updatePassword(cmd *cobra.Command) error {
	s, err := loadSettings(i.out)
	if err != nil {
		return err
	}
	configs, err := readConfigs(i.out, s.Hosts)
	if err != nil {
		return err
	}
	initial, err := currentInitialUsers(filepath.Join(i.out, adminDir))
	if err != nil {
		return err
	}
	b := &batch{dir: i.out}
	b.replace(secret, initial, adminDir, usersFile)
	for _, c := range configs {
		b.replace(secret, initial, string(c.host), usersFile)
	}
	return commit(cmd, b, fmt.Sprintf("Updated %s. A running ensemble keeps its passwords. %s", i.out, s.applyAdvice(i.out, false)))
}

// currentInitialUsers returns the contents of usersFile for the password in the admin's directory. A new password gets a new user id, by
// which a rebuild distinguishes it from a first password that the backup has replaced.
func currentInitialUsers(dir string) ([]byte, error) {
	path := filepath.Join(dir, "password")
	s, err := limited.ReadText(path, limited.Text)
	if err != nil {
		return nil, err
	}
	password := textfile.TrimSecret(s)
	hash, err := users.NewPassword(adminUser, password)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	old, _ := limited.ReadFile(filepath.Join(dir, usersFile), limited.Text) // a missing or damaged file is replaced
	table, _ := users.Parse(old)
	if u, _ := table.Find(adminUser); slices.Equal(u.Password, hash) {
		return old, nil
	}
	return users.Initial(adminUser, password)
}
