package ensemble

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"

	"github.com/troupekeeper/troupe/server/config"
)

// layoutKey matches the keys that give each server its own id, ports and directory, in the spellings that --set accepts.
var layoutKey = regexp.MustCompile(`(?i)^(zookeeper\.|--)?(client.?port|data.?(log.?)?dir|admin.?server.?port|my.?id|server\.\d+)$`)

// parseSettings returns the values of --set by key.
func parseSettings(pairs []string) (map[string]string, error) {
	settings := map[string]string{}
	for _, pair := range pairs {
		key, value, ok := strings.Cut(pair, "=")
		key = strings.TrimSpace(key)
		switch {
		case !ok || key == "":
			return nil, fmt.Errorf("invalid --set %q: expected key=value", config.HideSecrets(pair))
		case layoutKey.MatchString(key):
			return nil, fmt.Errorf("cannot --set %s, because each server has its own id, ports and directory: use --servers, --base-port "+
				"and --data-dir, or edit each server's zoo.cfg", key)
		}
		settings[key] = value
	}
	return settings, nil
}

// loadConfig reads a server's configuration as that server does.
func (l ensembleLayout) loadConfig(id int) (*config.Config, []config.Warning, error) {
	return config.Load(l.configFile(id), ensembleEnvironment(os.Environ()), l.Settings, l.Stages...)
}

// checkSettings returns an error for invalid settings. It prints the warnings about them, which the servers would only log.
func (l ensembleLayout) checkSettings(out io.Writer) error {
	if len(l.Settings) == 0 { // an error in a file is for its server to report
		return nil
	}
	_, warnings, err := l.loadConfig(l.Servers[0].ID)
	for _, w := range warnings {
		if _, set := l.Settings[w.Key]; set {
			fmt.Fprintln(out, "warning:", w)
		}
	}
	return err
}
