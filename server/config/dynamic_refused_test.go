package config

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/troupekeeper/troupe/persistence/disk"
)

func TestActivateWritesNoFileThatWouldBeRefused(t *testing.T) {
	const lines = "server.1=a:2888:3888\nserver.2=b:2888:3888\nserver.3=c:2888:3888\n"
	for installed, rewritten := range map[string]bool{lines: true, "join=a,b,c\n": false} {
		file := filepath.Join(t.TempDir(), "zoo.cfg")
		install := func(members string) *Config {
			const common = "paths.relativeTo=config\ndataDir=./data\nclientPort=2181\nmyid=1\ninitLimit=10\nsyncLimit=5\nreconfigEnabled=true\n"
			if err := os.WriteFile(file, []byte(common+members), 0o600); err != nil {
				t.Fatal(err)
			}
			c, _, err := Load(file, nil, nil)
			if err != nil {
				t.Fatal(err)
			}
			return c
		}
		files, err := NewMembershipFiles(install(lines), disk.OSFS{})
		if err != nil {
			t.Fatal(err)
		}
		install(installed)
		if err := files.Activate(membershipOf(t, lines, 7)); (err == nil) != rewritten {
			t.Errorf("with %q, Activate returned %v", installed, err)
		}
		if c, _, err := Load(file, nil, nil); err != nil || (c.Ensemble.DynamicFile != "") != rewritten {
			t.Errorf("with %q, want rewritten = %t and a valid file: %v", installed, rewritten, err)
		}
	}
}
