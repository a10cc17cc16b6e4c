package e2e_test

import (
	"archive/tar"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// storedData is a copy of the files that one release has written; see testdata/stored/README.md.
type storedData struct {
	t       *testing.T
	release string
	dir     string
}

// unpackStored extracts a release's archive into a new directory, and adjusts the paths in the files that operators edit.
func unpackStored(t *testing.T, release string) storedData {
	t.Helper()
	s := storedData{t, release, t.TempDir()}
	file := must[*os.File](t)(os.Open("testdata/stored/" + release + ".tar.zst"))
	defer file.Close()
	plain := must[*zstd.Decoder](t)(zstd.NewReader(file))
	defer plain.Close()
	entries := tar.NewReader(plain)
	for {
		entry, err := entries.Next()
		if errors.Is(err, io.EOF) {
			return s
		}
		mustSucceed(t, err)
		mode := entry.FileInfo().Mode()
		if mode.IsDir() {
			mustSucceed(t, os.Mkdir(s.path(entry.Name), mode.Perm()))
			continue
		}
		text := string(must[[]byte](t)(io.ReadAll(entries)))
		if slices.Contains([]string{"zoo.cfg", "zoo.cfg.bak", "env"}, path.Base(entry.Name)) {
			text = strings.ReplaceAll(text, "/srv/stored", s.dir)
		}
		mustSucceed(t, os.WriteFile(s.path(entry.Name), []byte(text), mode.Perm()))
	}
}

// since reports whether the data is from the given release or a later one.
func (s storedData) since(release string) bool {
	return slices.Index(storedReleases, s.release) >= slices.Index(storedReleases, release)
}

func (s storedData) path(name string) string { return filepath.Join(s.dir, name) }

func (s storedData) read(name string) string {
	s.t.Helper()
	return string(must[[]byte](s.t)(os.ReadFile(s.path(name))))
}

// files returns the contents of the files below a directory whose base names match a pattern, by their paths relative to it.
func (s storedData) files(dir, pattern string) map[string]string {
	s.t.Helper()
	files := map[string]string{}
	mustSucceed(s.t, fs.WalkDir(os.DirFS(s.path(dir)), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		matches, err := path.Match(pattern, entry.Name())
		if matches {
			files[name] = s.read(path.Join(dir, name))
		}
		return err
	}))
	return files
}

// troupe runs a command of this source tree in the data's directory, and returns its standard output.
func (s storedData) troupe(args ...string) string {
	s.t.Helper()
	return s.run(servertest.Binary(s.t), args...)
}

func (s storedData) run(program string, args ...string) string {
	s.t.Helper()
	var stderr strings.Builder
	cmd := exec.CommandContext(servertest.Context(s.t), program, args...)
	cmd.Dir = s.dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + s.dir, "TZ=UTC"}
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		s.t.Fatalf("%v: %v\n%s%s", cmd, err, out, &stderr)
	}
	return string(out)
}

// storedNode is what clients can read of a node.
type storedNode struct {
	data string // quoted, or "null"
	acl  string
	stat messages.Stat
}

func newStoredNode(data []byte, acl []string, stat messages.Stat) storedNode {
	n := storedNode{"null", strings.Join(acl, ","), stat}
	if data != nil {
		n.data = strconv.Quote(string(data))
	}
	return n
}

// recorded returns the nodes of a listing, which has the replies of the release's server.
func (s storedData) recorded(listing string) map[string]storedNode {
	s.t.Helper()
	hex := func(text string) messages.Zxid {
		return messages.Zxid(must[uint64](s.t)(strconv.ParseUint(text, 0, 64)))
	}
	nodes := map[string]storedNode{}
	for line := range strings.Lines(s.read(listing)) {
		var n struct {
			Path       string
			Data       *string
			DataBase64 []byte
			ACL        []struct{ Scheme, ID, Perms string }
			Stat       struct {
				Czxid, Mzxid, Pzxid, EphemeralOwner                        string
				Ctime, Mtime                                               int64
				DataVersion, Cversion, ACLVersion, DataLength, NumChildren int32
			}
		}
		mustSucceed(s.t, json.Unmarshal([]byte(line), &n))
		data := n.DataBase64
		if n.Data != nil {
			data = []byte(*n.Data)
		}
		var acl []string
		for _, a := range n.ACL {
			acl = append(acl, a.Scheme+":"+a.ID+":"+a.Perms)
		}
		nodes[n.Path] = newStoredNode(data, acl, messages.Stat{
			Czxid: hex(n.Stat.Czxid), Mzxid: hex(n.Stat.Mzxid), Pzxid: hex(n.Stat.Pzxid), Ctime: n.Stat.Ctime, Mtime: n.Stat.Mtime,
			Version: n.Stat.DataVersion, Cversion: n.Stat.Cversion, Aversion: n.Stat.ACLVersion,
			EphemeralOwner: int64(hex(n.Stat.EphemeralOwner)), DataLength: n.Stat.DataLength, NumChildren: n.Stat.NumChildren,
		})
	}
	return nodes
}

// served returns the nodes that a server has. Like the listings, it omits the server's own nodes other than quotas.
func (s storedData) served(c *client.Client) map[string]storedNode {
	s.t.Helper()
	ctx := servertest.Context(s.t)
	nodes := map[string]storedNode{}
	for pending := []string{"/", messages.QuotaPath}; len(pending) > 0; pending = pending[1:] {
		name := pending[0]
		if name == messages.SystemPath {
			continue
		}
		data, stat, errData := c.Get(ctx, name)
		entries, _, errACL := c.ACL(ctx, name)
		children, _, errChildren := c.Children(ctx, name)
		if err := errors.Join(errData, errACL, errChildren); err != nil {
			s.t.Fatalf("read %s: %v", name, err)
		}
		var acl []string
		for _, a := range entries {
			acl = append(acl, a.String())
		}
		nodes[name] = newStoredNode(data, acl, stat)
		for _, child := range children {
			pending = append(pending, path.Join(name, child))
		}
	}
	return nodes
}

// expectNodes checks that a server has exactly the nodes of a listing.
func (s storedData) expectNodes(c *client.Client, listing string) {
	s.t.Helper()
	s.compare(listing, s.served(c), s.recorded(listing))
}

func (s storedData) compare(source string, got, want map[string]storedNode) {
	s.t.Helper()
	gotNames := slices.Sorted(maps.Keys(got))
	wantNames := slices.Sorted(maps.Keys(want))
	if len(want) == 0 || !slices.Equal(gotNames, wantNames) {
		s.t.Fatalf("%s: the nodes are\n%q, want\n%q", source, gotNames, wantNames)
	}
	for name, node := range want {
		if got[name] != node {
			s.t.Errorf("%s: %s is\n%+v, want\n%+v", source, name, got[name], node)
		}
	}
}

// identity returns the ensemble id and the directory id of a data directory.
func (s storedData) identity(dataDir string) string {
	s.t.Helper()
	var id struct {
		Directory string
		Roster    struct{ Ensemble string }
	}
	mustSucceed(s.t, json.NewDecoder(strings.NewReader(s.read(dataDir+"/troupe/identity"))).Decode(&id))
	if id.Directory == "" || id.Roster.Ensemble == "" {
		s.t.Fatalf("%s has the incomplete identity %+v", dataDir, id)
	}
	return fmt.Sprintf("%+v", id)
}
