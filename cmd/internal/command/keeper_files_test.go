package command

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestKeeperFilesAreNamed(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"k/snapshots/snapshot_100.bin.zstd":          "\x28\xb5\x2f\xfd",
		"ch/coordination/log/changelog_1_100000.bin": "\x00\x01",
		"etc/keeper_config.xml":                      "<clickhouse>\n<keeper_server>\n</keeper_server>\n</clickhouse>",
		"server.xml":                                 "<?xml version=\"1.0\"?>\n<yandex><http_port>8123</http_port><keeper_server/></yandex>",
		"plain.xml":                                  "\xef\xbb\xbf<clickhouse><zookeeper/></clickhouse>",
		"keeper.yaml":                                "logger:\r\n  level: trace\r\nkeeper_server:\r\n  tcp_port: 9181\r\n",
		"zoo.cfg":                                    "# was <clickhouse>\n# keeper_server:\ndataDir=data\nclientPort=2181\n",
	} {
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	configs := []string{"etc/keeper_config.xml", "server.xml", "plain.xml", "keeper.yaml"}
	files := append([]string{"k/snapshots/snapshot_100.bin.zstd", "ch/coordination/log/changelog_1_100000.bin"}, configs...)
	dirs := []string{"k", "k/snapshots", "ch", "etc"}
	all := append(dirs, files...)
	for command, names := range map[string][]string{
		"serve --check": all, "import --dry-run": all, "export --zookeeper out --data": all, "log dump": all, "snapshot check": all,
		"recover": all, "recover --data-dir": dirs, "log check --config": configs, "backup inspect": all,
		"backup list": dirs, "backup restore --dry-run": dirs,
		"status --client-configuration": configs,
	} {
		for _, name := range names {
			dir, err := os.Getwd()
			if err != nil {
				t.Fatal(err)
			}
			_, err = helpOutput(t, append(strings.Fields(command), name)...)
			if err == nil || !strings.Contains(err.Error(), "ClickHouse Keeper") || !strings.Contains(err.Error(), "troupe help clickhouse") {
				t.Errorf("troupe %s %s: %v", command, name, err)
			}
			t.Chdir(dir) // import changes to the directory of its configuration
		}
	}
	if _, err := helpOutput(t, "log", "check", "--config", "zoo.cfg"); err != nil && strings.Contains(err.Error(), "Keeper") {
		t.Errorf("a zoo.cfg that mentions Keeper: %v", err)
	}
}
