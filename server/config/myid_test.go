package config

import (
	"strings"
	"testing"
)

func TestUnusableIDFileIsNotReportedAsMissing(t *testing.T) {
	const text = "dataDir=/d\nclientPort=2181\ninitLimit=5\nsyncLimit=2\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n"
	for content, want := range map[string]string{"": "no server id", "\x00\x00": "no server id", "x\n": `invalid server id "x"`} {
		_, _, err := load(sources{path: "/zoo.cfg", text: []byte(text), readFile: memoryFiles{"/d/myid": content}.read})
		if err == nil || strings.Count(err.Error(), want) != 1 || strings.Contains(err.Error(), "not found") {
			t.Errorf("myid %q: %v; want %q", content, err, want)
		}
	}
}
