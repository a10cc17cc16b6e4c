package provision

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/troupekeeper/troupe/persistence/limited"
	"github.com/troupekeeper/troupe/server/config/properties"
)

const configFile = "zoo.cfg"

// A hostConfig is the zoo.cfg of one host. Edits keep its comments, the order of its lines and its line ends.
type hostConfig struct {
	host host
	mode fs.FileMode
	text string
}

// readConfigs returns the configurations of those hosts whose directories have not been moved away.
func readConfigs(dir string, hosts []host) (list []*hostConfig, err error) {
	for _, h := range hosts {
		path := filepath.Join(dir, string(h), configFile)
		info, err := os.Stat(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		s, errRead := limited.ReadText(path, limited.Text)
		if err != nil || errRead != nil {
			return nil, errors.Join(err, errRead)
		}
		if _, wrong := properties.Parse(s); len(wrong) > 0 {
			return nil, fmt.Errorf("read %s, line %d: %s", path, wrong[0].Line, wrong[0].Text)
		}
		list = append(list, &hostConfig{h, info.Mode().Perm(), string(s)})
	}
	return list, nil
}

// entries returns the settings in the order of the file, without the optional prefix of their keys.
func (c *hostConfig) entries() []properties.Entry {
	entries, _ := properties.Parse([]byte(c.text)) // readConfigs has checked the syntax
	for i := range entries {
		entries[i].Key = strings.TrimPrefix(entries[i].Key, "zookeeper.")
	}
	return entries
}

// get returns the value of a key, or "" if it is not set.
func (c *hostConfig) get(key string) (value string) {
	for _, e := range c.entries() {
		if e.Key == key {
			value = e.Value
		}
	}
	return value
}

var escapeValue = strings.NewReplacer(`\`, `\\`, "\n", `\n`, "\r", `\r`)

// set gives a key a value. An empty value removes the key.
func (c *hostConfig) set(key, value string) {
	if c.get(key) == value {
		return
	}
	line := []string{key + "=" + escapeValue.Replace(value)}
	if value == "" {
		line = nil
	}
	lines := properties.Lines(strings.TrimRight(c.text, "\r\n"))
	var edited []string
	next := 0
	for _, e := range c.entries() {
		if e.Key == key {
			edited = append(append(edited, lines[next:e.First-1]...), line...)
			next, line = min(e.Last, len(lines)), nil
		}
	}
	edited = append(append(edited, lines[next:]...), line...)
	end := "\n"
	if strings.Contains(c.text, "\r\n") {
		end = "\r\n"
	}
	c.text = strings.Join(edited, end) + end
}
