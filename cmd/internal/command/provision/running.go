package provision

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// revocationRisksQuorum reports whether members run in dir, where they apply a CRL immediately, and the remaining ones among them may be
// no quorum. The settings list the hosts before the change. A host that was removed earlier may still vote while its directory exists.
func revocationRisksQuorum(dir string, old *settings, remaining []*hostConfig) bool {
	voters := old.voters()
	entries, _ := os.ReadDir(dir) // its settings have just been read
	for _, entry := range entries {
		_, err := os.Stat(filepath.Join(dir, entry.Name(), configFile))
		if err == nil && indexOf(old.Hosts, host(entry.Name())) < 0 {
			voters++
		}
	}
	var anyRuns bool
	var runningVoters int
	for _, c := range remaining {
		if c.runsIn(dir) {
			anyRuns = true
			if indexOf(old.Observers, c.host) < 0 {
				runningVoters++
			}
		}
	}
	return anyRuns && 2*runningVoters <= voters
}

// runsIn reports whether a server on this machine has locked the data directory of a host in dir.
func (c *hostConfig) runsIn(dir string) bool {
	data := c.get("dataDir")
	if !filepath.IsAbs(data) {
		data = filepath.Join(dir, string(c.host), data)
	}
	lock, err := persistence.LockFolder(disk.OSFS{}, filepath.Join(data, "troupe"))
	if err == nil {
		_ = lock.Close()
	}
	return errors.Is(err, disk.ErrLocked)
}
