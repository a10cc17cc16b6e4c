package server

import (
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"

	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/server/client"
)

// superDigest is the superuser digest for the password "secret".
const superDigest = "super:lK75jTNcA+U9vtVEw5vB51mj/w4="

func get(t *testing.T, url string) (status int, header http.Header, text string) {
	t.Helper()
	r, err := http.NewRequest(http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Authorization", "digest super:secret")
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Error(err)
	}
	return answer.StatusCode, answer.Header, string(body)
}

// TestAnyMemberGivesBackups requests a backup from each member, including an observer, after a write. The backup must contain the write
// and end at its zxid.
func TestAnyMemberGivesBackups(t *testing.T) {
	e, err := Embed(t.Context(), EmbedOptions{Servers: 2, Observers: 1, Keys: map[string]string{
		"DigestAuthenticationProvider.superDigest": superDigest, "admin.rateLimiterIntervalInMS": "3600000",
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Stop)
	c, err := client.Connect(t.Context(), client.Options{Servers: e.Addresses(), KeepSession: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	for n := 1; n <= 3; n++ {
		value := strings.Repeat(strconv.Itoa(n), 300_000)
		name, err := c.Create(t.Context(), "/n"+strconv.Itoa(n), []byte(value), client.Persistent)
		if err != nil {
			t.Fatal(err)
		}
		admin := "http://" + e.Server(n).AdminAddress()
		for _, path := range []string{"/backup", "/commands/snapshot?streaming=true"} {
			status, h, body := get(t, admin+path)
			if status != 200 || h.Get("Content-Type") != "application/octet-stream" {
				t.Fatalf("server %d, %s: %d %.200s", n, path, status, body)
			}
			fsys := disktest.New(t, "/saved")
			info, err := file.Save(fsys, "/saved/file", strings.NewReader(body), nil)
			if err != nil {
				t.Fatal(err)
			}
			tree, _, err := file.LoadTree(fsys, "/saved/file", nil)
			if err != nil {
				t.Fatal(err)
			}
			node, _ := tree.LookupString(name)
			if string(node.Data()) != value || node.Czxid() != info.Zxid || info.Release != Version || info.Sessions != 1 ||
				!strings.Contains(info.Members, "server.3=127.0.0.1:") {
				t.Errorf("server %d, %s: %+v", n, path, info)
			}
			if h["Last_zxid"][0] != info.Zxid.String() || h["Snapshot_size"][0] != strconv.Itoa(len(body)) {
				t.Errorf("server %d, %s: headers %v", n, path, h)
			}
		}
		status, h, body := get(t, admin+"/commands/snap")
		if status != 429 || h.Get("Retry-After") == "" || !strings.Contains(body, "rateLimiterIntervalInMS") {
			t.Errorf("a second time: %d %v %s", status, h, body)
		}
	}
}

// TestMemberIsKilledWhileABackupStreams stops the leader while another member is relaying its backup.
func TestMemberIsKilledWhileABackupStreams(t *testing.T) {
	e, err := Embed(t.Context(), EmbedOptions{Servers: 3})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Stop)
	c, err := client.Connect(t.Context(), client.Options{Servers: e.Addresses(), KeepSession: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	for i := range 8 { // more data than can be in flight
		if _, err := c.Create(t.Context(), "/n"+strconv.Itoa(i), make([]byte, 1_000_000), client.Persistent); err != nil {
			t.Fatal(err)
		}
	}
	leader := e.Leader()
	stream, err := e.Server(leader%3 + 1).env.Backups.Take(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Close()
	fsys := disktest.New(t, "/saved")
	first := true
	_, err = file.Save(fsys, "/saved/file", stream, func(int64) {
		if first {
			e.StopServer(leader)
		}
		first = false
	})
	names, _ := fsys.ReadDir("/saved")
	if err == nil || !strings.Contains(err.Error(), "server "+strconv.Itoa(leader)) || len(names) > 0 {
		t.Errorf("saved: %v, %v", err, names)
	}
}
