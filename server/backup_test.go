package server_test

import (
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestMain(m *testing.M) { servertest.Main(m) }

// superDigest is the line of zoo.cfg that gives the superuser the password "secret".
const superDigest = "DigestAuthenticationProvider.superDigest=super:lK75jTNcA+U9vtVEw5vB51mj/w4="

// get sends a GET request to a member as the superuser.
func get(m *servertest.Member, path string) servertest.Response {
	return m.HTTP(http.MethodGet, path, "", "Authorization", "digest super:secret")
}

// post sends a POST request to a member as the superuser.
func post(m *servertest.Member, path, body string) servertest.Response {
	return m.HTTP(http.MethodPost, path, body, "Authorization", "digest super:secret", "Content-Type", "application/octet-stream")
}

// TestAnyMemberGivesBackups requests a backup from each member, including an observer, after a write. The backup must contain the write
// and end at its zxid.
func TestAnyMemberGivesBackups(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	keys := servertest.Keys(superDigest, "admin.rateLimiterIntervalInMS=3600000")
	e := servertest.Start(t, servertest.Options{Voters: 2, Observers: 1, Keys: keys})
	c := e.Connect()
	for _, m := range e.Members {
		value := strings.Repeat(strconv.Itoa(m.ID), 300_000)
		name, err := c.Create(t.Context(), "/n"+strconv.Itoa(m.ID), []byte(value), client.Persistent)
		if err != nil {
			t.Fatal(err)
		}
		for _, path := range []string{"/backup", "/commands/snapshot?streaming=true"} {
			r := get(m, path)
			if r.Status != 200 || r.Header.Get("Content-Type") != "application/octet-stream" {
				t.Fatalf("%v, %s: %d %.200s", m, path, r.Status, r.Body)
			}
			fsys := disktest.New(t, "/saved")
			info, err := file.Save(fsys, "/saved/file", strings.NewReader(r.Body), nil)
			if err != nil {
				t.Fatal(err)
			}
			tree, _, err := file.LoadTree(fsys, "/saved/file", nil)
			if err != nil {
				t.Fatal(err)
			}
			node, _ := tree.LookupString(name)
			if string(node.Data()) != value || node.Czxid() != info.Zxid || info.Release != server.Version || info.Sessions != 1 ||
				!strings.Contains(info.Members, "server.3=127.0.0.1:") {
				t.Errorf("%v, %s: %+v", m, path, info)
			}
			if r.Header["Last_zxid"][0] != info.Zxid.String() || r.Header["Snapshot_size"][0] != strconv.Itoa(len(r.Body)) {
				t.Errorf("%v, %s: headers %v", m, path, r.Header)
			}
		}
		r := get(m, "/commands/snap")
		if r.Status != 429 || r.Header.Get("Retry-After") == "" || !strings.Contains(r.Body, "rateLimiterIntervalInMS") {
			t.Errorf("a second time: %d %v %s", r.Status, r.Header, r.Body)
		}
	}
}

// TestMemberIsKilledWhileABackupStreams stops the leader while another member is relaying its backup.
func TestMemberIsKilledWhileABackupStreams(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3})
	c := e.Connect()
	for i := range 8 { // more data than can be in flight
		if _, err := c.Create(t.Context(), "/n"+strconv.Itoa(i), make([]byte, 1_000_000), client.Persistent); err != nil {
			t.Fatal(err)
		}
	}
	leader := e.Leader()
	stream, err := e.Follower().Server().Backups().Take(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Close()
	fsys := disktest.New(t, "/saved")
	first := true
	_, err = file.Save(fsys, "/saved/file", stream, func(int64) {
		if first {
			leader.Stop()
		}
		first = false
	})
	names, _ := fsys.ReadDir("/saved")
	if err == nil || !strings.Contains(err.Error(), leader.String()) || len(names) > 0 {
		t.Errorf("saved: %v, %v", err, names)
	}
}
