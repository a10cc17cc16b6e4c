package config

import (
	"fmt"
	"path"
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

func TestInvisibleCharactersNeverHideData(t *testing.T) {
	start := func(key, value string, dirs ...string) (*Config, error) {
		var files []string
		for _, dir := range dirs {
			files = append(files, path.Join(dir, "troupe/log/log.1"))
		}
		text := []byte("clientPort=2181\ndataDir=/other\n" + key + "=" + value)
		c, _, err := load(sources{path: "zoo.cfg", text: text, readFile: memoryFiles{}.read, volumes: memoryVolumes{files: files}})
		return c, err
	}
	chars := strings.Split("\u0085\u00a0\u00ad\u1680\u2003\u200b\u200d\u200e\u2028\u202f\u2060\u3000\u3164\ufe0f\ufeff", "")
	for _, char := range append(chars, "\xa0") {
		for _, form := range []string{"/a/zk%s", "/a/zk %s", "/a/zk/%s", "/a%s/zk"} {
			pasted := fmt.Sprintf(form, char)
			var misread []rune
			for _, b := range []byte(pasted) {
				misread = append(misread, rune(b))
			}
			for _, actual := range []string{"/a/zk", pasted, string(misread), nonASCII.ReplaceAllString(string(misread), "?")} {
				for _, line := range [][2]string{{"dataDir", pasted}, {"dataLogDir", pasted}, {"dataDir", "/a/zk"}} {
					used := strings.TrimSpace(line[1])
					if _, err := start(line[0], line[1], actual); (err == nil) != (path.Clean(used) == actual) {
						t.Errorf("%+q with data in %+q: %v", line, actual, err)
					}
					if c, err := start(line[0], line[1], actual, used); err != nil || c.Data.LogDir != used {
						t.Errorf("%+q does not keep its own data: %v", line, err)
					}
				}
			}
		}
	}
	if _, err := start("dataDir", "/a/zk1", "/a/zk", "/a/zk2", "/a/zk 1", "/a/zk1é", "/b/zk1"); err != nil {
		t.Errorf("the data of other servers prevents the start: %v", err)
	}
}

func TestEveryPathWarnsOfInvisibleCharacters(t *testing.T) {
	names := []string{"stage.audit.file"}
	for _, key := range keyTable {
		if key.path {
			names = append(names, key.name)
		}
	}
	for _, name := range names {
		_, warnings, _ := load(sources{path: "zoo.cfg", text: []byte(name + "=/a\u200b"), readFile: memoryFiles{}.read})
		if !strings.Contains(fmt.Sprint(warnings), `invisible character "\u200b"`) {
			t.Errorf("%s: got the warnings %v", name, warnings)
		}
	}
}
