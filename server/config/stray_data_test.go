package config

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

func TestDataUnderAnotherReadingOfThePath(t *testing.T) {
	start := func(line string, files ...string) (*Config, []Warning, error) {
		return load(sources{
			path: "zoo.cfg", text: []byte("clientPort=2181\n" + line), env: []string{"HOME=/people/zk"},
			readFile: memoryFiles{}.read, volumes: memoryVolumes{files: files},
		})
	}
	advice := regexp.MustCompile(`write (.*) in zoo.cfg`)
	for _, c := range []struct{ written, actual string }{
		{"/数据", "/æ\u0095°æ\u008d®"}, {"/数据", "/??????"}, {"/caf\xe9", "/café"}, {"/voilà", "/voilÃ\u00a0"},
		{"/zk", "/zk  # the data"}, {"/zk/", "/zk/ # the data"}, {"/zk", `"/zk"`}, {"/people/zk/data", "~/data"},
	} {
		stray := c.actual + "/version-2/snapshot.0"
		_, _, err := start("dataDir="+c.written, stray)
		line := advice.FindStringSubmatch(fmt.Sprint(err))
		if line == nil {
			t.Fatalf("%q: got %v, want a refusal", c, err)
		}
		if conf, _, err := start(line[1], stray); err != nil || conf.Data.Dir != c.actual+"/" {
			t.Errorf("%q: the advice %s does not lead to the data: %v", c, line[1], err)
		}
		conf, warnings, err := start("dataDir="+c.written, stray, strings.TrimSuffix(c.written, "/")+"/troupe/snapshots/snapshot.0")
		if err != nil || conf.Data.Dir != c.written || !advice.MatchString(fmt.Sprint(warnings)) {
			t.Errorf("%q: with data in both directories: %v, %v", c, warnings, err)
		}
		if _, warnings, err := start("dataDir=" + c.written); err != nil || len(warnings) > 0 {
			t.Errorf("%q: without data: %v, %v", c, warnings, err)
		}
	}
}
