//go:build full && unix

package subject

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/testinput"
)

func TestZooConfig(t *testing.T) {
	home := t.TempDir()
	text := zooConfig(t, home, []Member{{ID: 1, ClientPort: 1234}}, 0)
	for _, want := range []string{"clientPort=1234", "dataDir=" + filepath.Join(home, "data"), "maxClientCnxns=0", "forceSync=yes"} {
		if !strings.Contains(text, want+"\n") {
			t.Errorf("no %s in\n%s", want, text)
		}
	}
}

func TestZooConfigOfAnEnsemble(t *testing.T) {
	home := t.TempDir()
	text := zooConfig(t, home, []Member{{1, 101, 102, 103, false, nil}, {2, 201, 202, 203, false, nil}, {3, 301, 302, 303, true, nil}}, 1)
	for _, want := range []string{
		"tickTime=2000", "initLimit=10", "syncLimit=5", "server.1=127.0.0.1:102:103;127.0.0.1:101",
		"server.3=127.0.0.1:302:303:observer;127.0.0.1:301",
	} {
		if !strings.Contains(text, want+"\n") {
			t.Errorf("no %s in\n%s", want, text)
		}
	}
	if strings.Contains(text, "clientPort=") || strings.Contains(text, "clientPortAddress=") {
		t.Errorf("a second place for the client port:\n%s", text)
	}
	if id, err := os.ReadFile(filepath.Join(home, "data", "myid")); err != nil || string(id) != "2\n" {
		t.Errorf("myid: %q, %v", id, err)
	}
}

func TestZooConfigWithTLSHasNoPlaintextPort(t *testing.T) {
	secure := &TLS{keyStore: "/key.pem", trustStore: "/ca.pem"}
	for _, ports := range [][]int{{101, 102, 103}, {101, 102, 103, 201, 202, 203}} {
		text := zooConfig(t, t.TempDir(), newMembers(ports, secure), 0)
		if !strings.Contains(text, "secureClientPort=101\n") || !strings.Contains(text, "sslQuorum=true\n") ||
			strings.Contains(text, "clientPort=") || strings.Contains(text, ";") {
			t.Errorf("a port does not use TLS:\n%s", text)
		}
	}
}

func zooConfig(t *testing.T, home string, members []Member, at int) string {
	t.Helper()
	path, err := WriteConfig(home, members, at)
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestZooKeeperInRejectsAnotherFile(t *testing.T) {
	testinput.Uncached()
	if _, err := exec.LookPath("java"); err != nil {
		t.Skip("java is not installed")
	}
	emptyArchive := "PK\x05\x06" + strings.Repeat("\x00", 18)
	for _, content := range []string{"", "<html>Not Found</html>", emptyArchive} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "zookeeper-3.9.3.jar"), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := ZooKeeperIn(dir); !errors.Is(err, ErrNoZooKeeper) || !strings.Contains(err.Error(), "is not the jar of") {
			t.Errorf("a jar with the content %q: %v", content, err)
		}
	}
}
