// Package backupkey selects the key file of a command that reads or writes encrypted backups.
package backupkey
