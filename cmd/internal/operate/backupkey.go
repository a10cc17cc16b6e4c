package operate

import (
	"os"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/persistence/backup/encryption"
)

const (
	flagName = "key-file"
	variable = "TROUPE_AGE_KEY_FILE" // not that of backup.keyFile, which would override the zoo.cfg of a server in the same shell
)

// AddBackupKeyFlag adds the flag that Load reads.
func AddBackupKeyFlag(c *cobra.Command) {
	c.Flags().String(flagName, "", "the `file` with the keys of encrypted backups, as in backup.keyFile (default $"+variable+")")
}

// LoadBackupKeys reads the key file that a command's flag or else the environment names. It returns nil if there is none. A command calls
// it only once, because the file may be a pipe.
func LoadBackupKeys(c *cobra.Command) (*encryption.Keys, error) {
	if flag := c.Flags().Lookup(flagName); flag != nil && flag.Changed {
		return encryption.Load(flag.Value.String())
	}
	return BackupKeysFromEnvironment()
}

// BackupKeysFromEnvironment is Load for a command without the flag.
func BackupKeysFromEnvironment() (*encryption.Keys, error) {
	return encryption.Load(os.Getenv(variable))
}
