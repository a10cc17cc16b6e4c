package keeperfiles

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// ErrFound is wrapped by every error of this package.
var ErrFound = errors.New("see `troupe help clickhouse`, section Moving from Keeper")

const (
	dataRemedy   = "start Troupe with another, empty data directory, and let ClickHouse restore its metadata there"
	configRemedy = "write a zoo.cfg with clientPort for tcp_port, a server.N line for each server in raft_configuration, a new dataDir and " +
		"keeper.compatible=true, and put server_id into the file myid"
)

var (
	dataName   = regexp.MustCompile(`^(?:(snapshot)_\d+|(changelog)_\d+_\d+)\.bin(?:\.|$)`)
	configName = regexp.MustCompile(`^keeper_config\.(?:xml|ya?ml)$`)
	xmlRoot    = regexp.MustCompile(`<(?:clickhouse|yandex)[\s>]`)
	xmlKeeper  = regexp.MustCompile(`<keeper_server[\s>/]`)
	yamlKeeper = regexp.MustCompile(`(?m)^[ \t]*["']?keeper_server["']?[ \t]*:[ \t]*(?:[{#&]|\r?$)`)
)

// dataDirs are the places of Keeper's files relative to its storage_path, or to the data directory of ClickHouse.
var dataDirs = []string{".", "snapshots", "log", "logs", "coordination/snapshots", "coordination/log", "coordination/logs"}

// Check returns an error if name is one of Keeper's data files, or a directory with Keeper's data or configuration and without the data
// of Troupe or ZooKeeper. It opens no file, and returns nil for a name that cannot be examined.
func Check(fsys disk.FS, name string) error {
	name = filepath.ToSlash(name)
	info, err := fsys.Stat(name)
	if err != nil {
		return nil //nolint:nilerr // the caller reports it when it reads the file
	}
	if !info.IsDir {
		return CheckFile(name, nil)
	}
	names, _ := fsys.ReadDir(name) // the same
	if slices.Contains(names, "troupe") || slices.Contains(names, "version-2") {
		return nil
	}
	if err := CheckDataDir(fsys, name); err != nil {
		return err
	}
	if i := slices.IndexFunc(names, configName.MatchString); i >= 0 && !slices.Contains(names, "zoo.cfg") {
		return keeperConfig(path.Join(name, names[i]))
	}
	return nil
}

// CheckDataDir returns an error if a directory contains Keeper's snapshots or changelogs. It skips directories that it cannot read.
func CheckDataDir(fsys disk.FS, dir string) error {
	for _, below := range dataDirs {
		names, _ := fsys.ReadDir(path.Join(dir, below))
		if i := slices.IndexFunc(names, dataName.MatchString); i >= 0 {
			return fmt.Errorf("%s contains the data of ClickHouse Keeper (%s), which Troupe cannot read: %s; %w",
				dir, path.Join(below, names[i]), dataRemedy, ErrFound)
		}
	}
	return nil
}

// CheckFile returns an error if a file has the name of one of Keeper's data files, or if its contents, which may be incomplete, are a
// configuration of Keeper or ClickHouse.
func CheckFile(name string, contents []byte) error {
	if m := dataName.FindStringSubmatch(filepath.Base(name)); m != nil {
		return fmt.Errorf("%s is a %s of ClickHouse Keeper, which Troupe cannot read: %s; %w", name, m[1]+m[2], dataRemedy, ErrFound)
	}
	text := bytes.TrimSpace(textfile.ToUTF8(contents))
	xml := bytes.HasPrefix(text, []byte("<"))
	switch {
	case xml && xmlKeeper.Match(text), !xml && yamlKeeper.Match(text):
		return keeperConfig(name)
	case xml && xmlRoot.Match(text):
		return fmt.Errorf("%s is an XML configuration of ClickHouse or ClickHouse Keeper, which Troupe cannot use: %s; %w",
			name, configRemedy, ErrFound)
	}
	return nil
}

func keeperConfig(name string) error {
	return fmt.Errorf("%s is a configuration of ClickHouse Keeper, which Troupe cannot use: %s; %w", name, configRemedy, ErrFound)
}
