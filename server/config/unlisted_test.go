package config

import (
	"strings"
	"testing"
)

// A server that may start without its own server.N line cannot take its client port from that line.
func TestUnlistedServerNeedsClientPort(t *testing.T) {
	const text = "dataDir=/data\nmyid=3\ninitLimit=10\nsyncLimit=5\nserver.1=a:1:2;2181\nserver.2=b:1:2;2181\n"
	for name, c := range map[string]struct {
		key   string
		files memoryFiles
	}{
		"being removed": {files: memoryFiles{"/data/troupe/format": ""}},
		"being added":   {key: "reconfigEnabled=true\n", files: memoryFiles{}},
	} {
		if _, _, err := loadText(text+c.key, c.files, nil, nil); err == nil || !strings.Contains(err.Error(), "clientPort: must be set") {
			t.Errorf("%s: %v", name, err)
		}
		if _, _, err := loadText(text+c.key+"clientPort=2181\n", c.files, nil, nil); err != nil {
			t.Errorf("%s, with the key: %v", name, err)
		}
	}
}
