package config

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/persistence/limited"
)

// Values are the settings in one configuration file, by the canonical names of their keys. They are not validated.
type Values map[string]string

// ParseValues returns the settings in the contents of a configuration file. It skips invalid lines.
func ParseValues(file []byte) Values {
	values := Values{}
	entries, _ := parseProperties("", textfile.ToUTF8(file))
	for _, e := range entries {
		_, name := lookupKey(e.key)
		if name == "" {
			name = e.key
		}
		values[name] = strings.TrimSpace(e.value)
	}
	return values
}

// A Change is a setting that differs between two files. It contains no secrets.
type Change struct {
	Key      string
	Old, New string // empty if the key is not set
	Restart  bool   // a running member needs a restart to apply it
}

// ChangesTo returns the settings that differ in next, in the order of their keys.
func (v Values) ChangesTo(next Values) (changes []Change) {
	all := maps.Clone(v)
	maps.Copy(all, next)
	for _, key := range slices.Sorted(maps.Keys(all)) {
		if v[key] == next[key] {
			continue
		}
		// A member needs the key join only when it starts without its data.
		c := Change{Key: key, Old: shownSetting(key, v[key]), New: shownSetting(key, next[key]), Restart: key != "join"}
		if !isKnownKey(key) {
			c.Key = "(unknown key)" // the line may be a part of a password
		}
		changes = append(changes, c)
	}
	return changes
}

// shownSetting is like shownValue, but also hides the values whose meaning is unknown.
func shownSetting(key, value string) string {
	rest, ofStage := strings.CutPrefix(key, stageFamily.name)
	id, _, _ := strings.Cut(rest, ".")
	if value != "" && (!isKnownKey(key) || (ofStage && !custom.IsBuiltIn(id))) {
		return hidden
	}
	return shownValue(key, value)
}

// Paths returns the files and directories that the settings name, if their file is in dir. A path maps to true if a server reads it only
// when it starts, and to false if the server reloads it, writes to it, or needs it only once.
func (v Values) Paths(dir string) map[string]bool {
	paths := map[string]bool{}
	for name, value := range v {
		key, _ := lookupKey(name)
		stageInput := key == stageFamily && strings.HasSuffix(name, "File")
		if key == nil || value == "" || (!key.path && !stageInput) {
			continue
		}
		if strings.EqualFold(v[pathBaseKey], "config") && !path.IsAbs(value) {
			value = path.Join(dir, value)
		}
		value = path.Clean(value)
		paths[value] = paths[value] || stageInput || name == "join.tokenFile" || name == "java.security.krb5.conf"
	}
	return paths
}

// Outputs returns the paths to which the systemd service would write with these settings, by key.
func (v Values) Outputs() map[string]string {
	outputs := map[string]string{}
	for key, value := range v {
		switch base := serviceDir(key); {
		case base == "" || value == "" || strings.Contains(value, "://"):
		case path.IsAbs(value):
			outputs[key] = path.Clean(value)
		default:
			outputs[key] = path.Join(base, value)
		}
	}
	return outputs
}

// WatchFiles reads the files that a server uses only when it starts. The returned function names those that have changed since then, and
// blocks while their disk hangs.
func (c *Config) WatchFiles() (changed func() []string) {
	if c.from == nil || c.File == "" {
		return func() []string { return nil }
	}
	started := ParseValues(c.from.text)
	contents := map[string][]byte{}
	for file, atStart := range started.Paths(filepath.Dir(c.File)) {
		if atStart {
			contents[file], _ = limited.ReadFile(file, limited.Keys) // the reader of the file reports an error
		}
	}
	return func() (names []string) {
		if keys := c.changedKeys(started); len(keys) > 0 {
			names = append(names, fmt.Sprintf("%s (%s)", filepath.Base(c.File), strings.Join(keys, ", ")))
		}
		for _, file := range slices.Sorted(maps.Keys(contents)) {
			if now, err := limited.ReadFile(file, limited.Keys); err == nil && !bytes.Equal(now, contents[file]) {
				names = append(names, filepath.Base(file))
			}
		}
		return names
	}
}

// changedKeys returns the keys in the configuration file whose new values need a restart.
func (c *Config) changedKeys(started Values) (keys []string) {
	file, err := c.from.readFile(c.File)
	if err != nil {
		return nil
	}
	now := ParseValues(file)
	rewritten := now["dynamicConfigFile"] != started["dynamicConfigFile"] // by the server itself, after a reconfiguration
	for _, change := range started.ChangesTo(now) {
		moved := isMembershipKey(change.Key) || slices.Contains([]string{"dynamicConfigFile", "peerType", "clientPort", "clientPortAddress"},
			change.Key)
		if change.Restart && !(rewritten && moved) {
			keys = append(keys, change.Key)
		}
	}
	return slices.Compact(keys)
}

// CheckSetting returns the canonical name of a key, or an error if the key is unknown or cannot have the value. The settings of stages and
// the relations between keys are checked only when a complete configuration is loaded.
func CheckSetting(written, value string) (name string, err error) {
	key, name := lookupKey(written)
	switch {
	case !isKnownKey(written) && nearestKey(written) != "":
		return "", fmt.Errorf("unknown key; did you mean %s?", nearestKey(written))
	case !isKnownKey(written):
		return "", errors.New("unknown key; search for one with troupe serve --help-config WORD")
	case key.unused != "" && key.asks(value):
		return "", errors.New("the key has no effect: " + key.unused)
	case key.family:
		return name, nil
	}
	value, _ = key.normalize(value, originFile, true)
	return name, key.set(tableDefaults(true), value)
}
