package operate

import (
	"maps"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/server/config"
)

// LoadConfig is like config.Load, but a line of java.env or a similar file that cannot be evaluated causes only a warning. Such a line
// may need the server's environment or permissions, and an offline command opens no port that the line could protect.
//
// An offline command runs no stages either, so LoadConfig ignores their keys. Any binary can therefore work on the files of a custom build.
func LoadConfig(path string, env []string, flags map[string]string) (*config.Config, []config.Warning, error) {
	all := map[string]string{"startScripts.strict": "false", "stages": ""}
	maps.Copy(all, flags)
	conf, warnings, err := config.Load(path, env, all)
	return conf, slices.DeleteFunc(warnings, func(w config.Warning) bool { return strings.HasPrefix(w.Key, "stage.") }), err
}
