package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestChangesHaveNoSecrets(t *testing.T) {
	old := ParseValues([]byte("tickTime=2000\njoin=a\nssl.keyStore.password=hunter2\n"))
	next := ParseValues([]byte("\ufeffzookeeper.tickTime = 1000\r\njoin=b\r\njoin.token=hunter2\r\nstage.mine.key=hunter2\r\n" +
		"hunter2 hunter2\r\n"))
	const want = "[{(unknown key)  *** true} {join a b false} {join.token  *** true} {ssl.keyStore.password ***  true} " +
		"{stage.mine.key  *** true} {tickTime 2000 1000 true}]"
	if got := fmt.Sprint(old.ChangesTo(next)); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestWatchFiles(t *testing.T) {
	const base = "paths.relativeTo=config\ndataDir=data\nclientPort=2181\njoin.tokenFile=token\nusers.initialFile=users\n"
	for _, c := range []struct{ file, text, want string }{
		{"zoo.cfg", "# a comment\n" + base, ""},
		{"zoo.cfg", base + "join=other\n", ""},
		{"zoo.cfg", base + "tickTime=1000\nmaxCnxns=9\n", "zoo.cfg (maxCnxns, tickTime)"},
		{"zoo.cfg", strings.Replace(base, "2181", "2182", 1), "zoo.cfg (clientPort)"},
		{"zoo.cfg", strings.Replace(base, "clientPort=2181", "dynamicConfigFile=zoo.cfg.dynamic.1", 1), ""},
		{"token", "new", "token"},
		{"users", "new", ""},
	} {
		dir := t.TempDir()
		write := func(name, text string) {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		write("zoo.cfg", base)
		write("token", "old")
		write("users", "old")
		conf, _, err := Load(filepath.Join(dir, "zoo.cfg"), nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		changed := conf.WatchFiles()
		write(c.file, c.text)
		if got := strings.Join(changed(), ", "); got != c.want {
			t.Errorf("%s with %q: got %q, want %q", c.file, c.text, got, c.want)
		}
	}
}
