package ensemble

import (
	"github.com/troupekeeper/troupe/cmd/internal/offline"
)

// consoleAddress returns the URL of the first server's console, or "" if no server has one. It reads the configuration files, because
// the user may have edited them.
func (l ensembleLayout) consoleAddress() string {
	for _, s := range l.Servers {
		c, _, err := offline.LoadConfig(l.configFile(s.ID), nil, l.Settings)
		if err == nil && c.Console.Enabled && c.Admin.Enabled && s.AdminPort != 0 {
			return c.AdminTLS.Scheme() + "://" + loopback(s.AdminPort) + "/"
		}
	}
	return ""
}
