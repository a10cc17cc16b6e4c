package config

import (
	"io/fs"
	"strings"
	"testing"
)

// memoryVolumes is a container's file system, seen by user 65532.
type memoryVolumes struct {
	files  []string
	owners map[string]account // directories of other users; only their owners can write to them
	closed string             // a directory that only its owner can read
}

func (m memoryVolumes) list(dir string) (names []string, err error) {
	if m.closed != "" && strings.HasPrefix(dir+"/", m.closed+"/") {
		return nil, fs.ErrPermission
	}
	for _, file := range m.files {
		if rest, ok := strings.CutPrefix(file, strings.TrimSuffix(dir, "/")+"/"); ok {
			name, _, _ := strings.Cut(rest, "/")
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil, fs.ErrNotExist
	}
	return names, nil
}

func (m memoryVolumes) writable(dir string) error {
	if _, foreign := m.owners[dir]; foreign {
		return fs.ErrPermission
	}
	_, err := m.list(dir)
	return err
}

func (m memoryVolumes) owner(name string) (account, bool) {
	owner, ok := m.owners[name]
	return owner, ok
}

func (memoryVolumes) user() account { return account{65532, 65532} }

type volumeCase struct {
	name, files, env, mounts, closed string
	owners                           map[string]account
	dirs                             string // dataDir and dataLogDir; empty if the start is refused
	text                             string // part of the error or of a warning; empty if there must be neither
}

const (
	officialFiles  = "/data/version-2/snapshot.0 /datalog/version-2/log.1 "
	bitnamiFiles   = "/bitnami/zookeeper/data/version-2/snapshot.0 /bitnami/zookeeper/data/version-2/log.1 "
	confluentFiles = "/var/lib/zookeeper/data/version-2/snapshot.0 /var/lib/zookeeper/log/version-2/log.1 "
	unknownFiles   = "/opt/zk/data/version-2/snapshot.0 "
	nestedFiles    = "/v/troupe/snapshots/snapshot.0 /v/d/version-2/snapshot.0"
	unwrittenFiles = "/data/troupe/snapshots/snapshot.0 /data/troupe/log/ "
	writtenFiles   = "/data/troupe/snapshots/snapshot.0 /data/troupe/log/log.1 "
	bitnamiDirs    = "/bitnami/zookeeper/data /bitnami/zookeeper/data"
	confluentDirs  = "/var/lib/zookeeper/data /var/lib/zookeeper/log"
)

var volumeCases = []volumeCase{
	{name: "empty", dirs: "/data /data"},
	{name: "official", files: officialFiles, dirs: "/data /datalog", text: "Do the same for /data"},
	{name: "official with one directory", files: "/data/version-2/snapshot.0 /data/version-2/log.1", dirs: "/data /data", text: "anonymous"},
	{name: "official with two logs", files: officialFiles + "/data/version-2/log.5", text: "TROUPE_DATA_LOG_DIR=/datalog"},
	{name: "official after a refused start", files: officialFiles + "/data/troupe/log/", dirs: "/data /datalog", text: "anonymous"},
	{name: "official after the import", files: officialFiles + unwrittenFiles + "/datalog/troupe/log/", dirs: "/data /datalog"},
	{name: "official with --data-dir", files: officialFiles, env: "TROUPE_DATA_DIR=/data", dirs: "/data /datalog", text: "anonymous"},
	{name: "Bitnami", files: bitnamiFiles, dirs: bitnamiDirs},
	{name: "Bitnami with a log volume", files: bitnamiFiles, env: "ZOO_DATA_LOG_DIR=/log", dirs: "/bitnami/zookeeper/data /log"},
	{name: "Bitnami ignores ZOO_DATA_DIR", files: bitnamiFiles, env: "ZOO_DATA_DIR=/x", text: "TROUPE_DATA_DIR=/bitnami/zookeeper/data"},
	{name: "Bitnami mounted at /data", files: "/data/data/version-2/snapshot.0", dirs: "/data/data /data/data"},
	{name: "Confluent", files: confluentFiles, dirs: confluentDirs},
	{name: "Confluent without snapshots", files: "/var/lib/zookeeper/log/version-2/log.1", dirs: confluentDirs},
	{name: "two databases", files: officialFiles + bitnamiFiles, text: "/bitnami/zookeeper/data: this volume holds data"},

	{name: "empty Bitnami volume", mounts: "/bitnami", dirs: bitnamiDirs},
	{name: "empty Confluent volumes", mounts: confluentDirs, dirs: confluentDirs},
	{name: "no volume for Confluent's log", mounts: "/var/lib/zookeeper/data", dirs: "/var/lib/zookeeper/data /var/lib/zookeeper/data"},
	{name: "Bitnami's variables and /data", mounts: "/data", env: "ZOO_SERVER_ID=1", files: "/bitnami/zookeeper/data/", dirs: "/data /data"},
	{name: "Confluent's volumes are missing", env: "ZOOKEEPER_CLIENT_PORT=2181", dirs: "/data /data", text: "anonymous volumes"},
	{name: "subdirectory of a volume", mounts: "/data", env: "TROUPE_DATA_DIR=/data/own", dirs: "/data/own /data/own"},
	{name: "empty log volume", mounts: "/data /datalog", dirs: "/data /data", text: "/datalog: this volume is not used"},

	{name: "own data stays", files: writtenFiles, mounts: "/bitnami", env: "ZOO_SERVER_ID=1", dirs: "/data /data", text: "is not used"},
	{name: "own writes and an unread log", files: writtenFiles + officialFiles, dirs: "/data /data", text: "/datalog: this volume holds data"},
	{name: "no writes and an unread log", files: unwrittenFiles + officialFiles, text: "move /data/troupe away"},
	{name: "no writes and Bitnami's data", files: unwrittenFiles + bitnamiFiles, text: "this volume holds data"},
	{name: "own data left behind", files: writtenFiles, env: "ZOO_DATA_DIR=/x", text: "TROUPE_DATA_DIR=/data"},
	{name: "own data moved", files: writtenFiles + "/x/troupe/snapshots/snapshot.0", env: "ZOO_DATA_DIR=/x", dirs: "/x /x", text: "holds"},
	{name: "unconfirmed", files: bitnamiFiles, env: "TROUPE_DATA_DIR=/data", text: "to confirm the choice"},
	{name: "confirmed", files: bitnamiFiles, env: "TROUPE_DATA_DIR=/data TROUPE_DATA_LOG_DIR=/data", dirs: "/data /data", text: "holds data"},

	{name: "anonymous log volume", files: officialFiles, mounts: "/data", dirs: "/data /datalog", text: "/datalog: the transaction log is on"},
	{name: "named log volume", files: officialFiles, mounts: "/data /datalog", dirs: "/data /datalog"},
	{name: "unknown image", files: unknownFiles, mounts: "/opt/zk/data", text: "set TROUPE_DATA_DIR=/opt/zk/data"},
	{name: "unknown image's parent", files: unknownFiles, mounts: "/opt", text: "set TROUPE_DATA_DIR=/opt/zk/data"},
	{name: "unknown chosen", files: unknownFiles, mounts: "/opt", env: "TROUPE_DATA_DIR=/opt/zk/data", dirs: "/opt/zk/data /opt/zk/data"},
	{name: "unknown image declined", files: unknownFiles, mounts: "/opt", env: "TROUPE_DATA_DIR=/data", dirs: "/data /data", text: "holds"},
	{name: "unknown image and own data", files: unknownFiles + writtenFiles, mounts: "/opt", dirs: "/data /data", text: "leaves behind"},
	{name: "copy after an import", files: unknownFiles + writtenFiles + "/data/version-2/snapshot.0", mounts: "/opt", dirs: "/data /data"},
	{name: "copy", files: "/backup/version-2/snapshot.0", mounts: "/backup", text: "another server, set TROUPE_DATA_DIR=/data "},
	{name: "neighbor", files: "/v/1/version-2/snapshot.0", mounts: "/v", env: "ZOO_DATA_DIR=/v/2", dirs: "/v/2 /v/2", text: "server, ignore"},
	{name: "restart above the data", files: nestedFiles, mounts: "/v", env: "ZOO_DATA_DIR=/v", dirs: "/v /v", text: "TROUPE_DATA_DIR=/v/d"},
	{name: "empty tree left behind", files: nestedFiles, mounts: "/v", env: "TROUPE_DATA_DIR=/v/d", dirs: "/v/d /v/d"},

	{name: "official user", files: officialFiles, owners: map[string]account{"/data": {1000, 1000}}, text: "--user 1000:1000"},
	{name: "foreign log", files: officialFiles, owners: map[string]account{"/datalog": {7, 8}}, text: "runAsUser: 7 and runAsGroup: 8"},
	{
		name: "Bitnami's user", files: bitnamiFiles, text: `user: "1001:0"`,
		owners: map[string]account{"/bitnami/zookeeper/data": {0, 0}, "/bitnami/zookeeper/data/version-2": {1001, 0}},
	},
	{name: "unreadable", closed: "/var/lib/zookeeper", owners: map[string]account{"/var/lib/zookeeper": {1000, 0}}, text: "--user 1000:0"},
	{name: "unreadable and unused", closed: "/bitnami", env: "ZOO_DATA_DIR=/data", text: "may hold data"},
	{name: "empty volume of root", owners: map[string]account{"/data": {0, 0}}, text: "chown -R 65532:65532"},
}

func TestImageVolumes(t *testing.T) {
	for _, tc := range volumeCases {
		t.Run(tc.name, func(t *testing.T) {
			anonymous := "/volumes/" + strings.Repeat("0f", 32) + "/_data"
			table := "1 0 0:1 / / rw\n2 1 8:1 " + anonymous + " /data rw\n3 1 8:1 " + anonymous + " /datalog rw\n"
			for _, target := range strings.Fields(tc.mounts) {
				table += "4 1 8:1 /volumes/named/_data " + target + " rw\n"
			}
			c, warnings, err := load(sources{
				env:      append(strings.Fields(tc.env), "TROUPE_DEFAULTS=dataDir=/data"),
				readFile: memoryFiles{"/proc/self/mountinfo": table}.read,
				volumes:  memoryVolumes{files: strings.Fields(tc.files), owners: tc.owners, closed: tc.closed},
			})
			dirs, text := "", ""
			if err != nil {
				text = err.Error()
			} else {
				dirs = c.Data.Dir + " " + c.Data.LogDir
				for _, w := range warnings {
					text += w.String() + "\n"
				}
			}
			if dirs != tc.dirs || !strings.Contains(text, tc.text) || tc.text == "" && text != "" {
				t.Errorf("got directories %q and message %q; want %q and %q", dirs, text, tc.dirs, tc.text)
			}
		})
	}
}

func TestVolumesAreIgnoredOutsideTheImage(t *testing.T) {
	volumes := memoryVolumes{files: strings.Fields(confluentFiles)}
	c, _, err := load(sources{env: []string{"A=b"}, readFile: memoryFiles{}.read, volumes: volumes})
	if err != nil || c.Data.Dir != Default().Data.Dir {
		t.Fatalf("got %+v, %v; want the default data directory", c, err)
	}
}
