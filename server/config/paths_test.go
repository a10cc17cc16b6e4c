package config

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestRelativePaths(t *testing.T) {
	dir, service := filepath.Join(t.TempDir(), "a$b"), t.TempDir()
	defer func(old string) { serviceConfigDir = old }(serviceConfigDir)
	serviceConfigDir = service
	const text = "clientPort=2181\ndataDir=./data\nlog.file=./log\njoin.tokenFile=./token\nbackup.dir=/share\n"
	for _, c := range []struct {
		dir, base string
		flags     map[string]string
		want      []string
	}{
		{dir, "", nil, []string{"./data", "./log", "./token", "/share"}},
		{service, "", nil, []string{"./data", "./log", "./token", "/share"}},
		{dir, "config", nil, []string{dir + "/data", dir + "/log", dir + "/token", "/share"}},
		{dir, "config", map[string]string{"dataDir": "./other"}, []string{"./other", dir + "/log", dir + "/token", "/share"}},
		{service, "config", nil, []string{"/var/lib/troupe/data", "/var/log/troupe/log", service + "/token", "/share"}},
	} {
		if err := os.MkdirAll(c.dir, 0o700); err != nil {
			t.Fatal(err)
		}
		in := sources{path: filepath.Join(c.dir, "zoo.cfg"), text: []byte(text), flags: c.flags, readFile: memoryFiles{}.read}
		if c.base != "" {
			in.text = []byte(text + "paths.relativeTo=" + c.base)
		}
		conf, warnings, err := load(in)
		if err != nil || len(warnings) > 0 {
			t.Fatalf("%+v: %v, %v", c, warnings, err)
		}
		if got := []string{conf.Data.Dir, conf.Logging.File, conf.Join.TokenFile, conf.Backup.Dir}; !slices.Equal(got, c.want) {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
