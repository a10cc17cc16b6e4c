package status

import "slices"

// backupKeys checks that the leader encrypts its backups if any member would, and that every member can decrypt them.
func (a *assessment) backupKeys() {
	const remedy = "put all keys into one file, keep a copy of it elsewhere, and set it as backup.keyFile on all members"
	leader := a.leader
	if leader == nil || !leader.Backup.Configured {
		return
	}
	for i := range a.Members {
		m := &a.Members[i]
		switch f := m.Facts; {
		case f == nil || a.foreign(f):
		case len(leader.BackupKeys) > 0 && !slices.Contains(f.BackupKeys, leader.BackupKeys[0]) && f.Backup.Configured:
			a.find(keyMissing, Degraded, m.ID, "%s lacks the key with which the leader encrypts backups, so it cannot restore them: %s",
				m.name(), remedy)
		case len(leader.BackupKeys) == 0 && len(f.BackupKeys) > 0 && !a.has(notEncrypted, leader.ID):
			a.find(notEncrypted, Degraded, leader.ID, "the leader, server %d, saves backups unencrypted, although %s has backup.keyFile: %s",
				leader.ID, m.name(), remedy)
		}
	}
}
