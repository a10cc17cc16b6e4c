package login

import (
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
	"github.com/troupekeeper/troupe/messages/textfile"
)

const conf = `
Server {
    org.apache.zookeeper.server.auth.DigestLoginModule required
    user_super="of-the-file"
    user_ann="geheim";
};
Client {
    org.apache.zookeeper.server.auth.DigestLoginModule required
    username="ann"
    password="geheim";
};
Super {
    org.apache.zookeeper.server.auth.DigestLoginModule required
    username="super" password="of-the-file";
};
Empty { };
NoUsers { org.apache.zookeeper.server.auth.DigestLoginModule required; };
Half { org.apache.zookeeper.server.auth.DigestLoginModule required username="ann"; };
Other { com.example.LoginModule required password="geheim"; };
`

func write(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "jaas.conf")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// authenticate runs an exchange until one side fails or both are done. It returns the user that the server authenticated.
func authenticate(t *testing.T, server, client sasl.Mechanism) (string, error) {
	t.Helper()
	s, err := server.Start("")
	if err != nil {
		t.Fatal(err)
	}
	c, err := client.Start("localhost")
	if err != nil {
		t.Fatal(err)
	}
	var token []byte
	for {
		reply, done, err := c.Step(token)
		if err != nil || done {
			return s.User(), err
		}
		if token, _, err = s.Step(reply); err != nil {
			return "", err
		}
	}
}

func TestSectionsMeet(t *testing.T) {
	path := write(t, conf)
	for _, c := range []struct {
		section, superPassword, user string
		service                      digestmd5.Service
	}{
		{section: "Client", user: "ann"},
		{section: "Client", user: "ann", service: digestmd5.Quorum},
		{section: "Super", user: "super"},
		{section: "Super", superPassword: "another"},
	} {
		server, err := Server(Options{Path: "=" + path, Section: "Server", SuperPassword: c.superPassword, Service: c.service})
		if err != nil {
			t.Fatal(err)
		}
		client, err := Client(Options{Path: "file://" + path, Section: c.section, Service: c.service})
		if err != nil {
			t.Fatal(err)
		}
		if user, err := authenticate(t, server, client); user != c.user || errors.Is(err, sasl.ErrRefused) != (c.user == "") {
			t.Errorf("%+v: %q, %v", c, user, err)
		}
	}
}

func TestMistakesAreNamed(t *testing.T) {
	path := write(t, conf)
	for _, c := range []struct {
		make  func(Options) (sasl.Mechanism, error)
		o     Options
		is    error
		words string
	}{
		{Server, Options{Path: path, Section: "Zookeeper"}, ErrNoSection, "the file has Server, Client"},
		{Server, Options{Path: path, Section: "Empty"}, ErrNoSection, "Empty"},
		{Client, Options{Path: path, Section: "NoUsers"}, nil, "username="},
		{Client, Options{Path: path, Section: "Half"}, nil, "password="},
		{Client, Options{Path: path, Section: "Other"}, nil, ":19: section Other: expected username="},
		{Server, Options{Path: path + "x", Section: "Server"}, fs.ErrNotExist, path + "x"},
		{Server, Options{Path: write(t, "Server {"), Section: "Server"}, nil, ":1: expected"},
	} {
		_, err := c.make(c.o)
		if err == nil || c.is != nil && !errors.Is(err, c.is) || !strings.Contains(err.Error(), c.words) ||
			strings.Contains(err.Error(), "geheim") {
			t.Errorf("%s: %v", c.o.Section, err)
		}
	}
}

// A newly added user can log in without a restart, and an invalid file leaves the existing users in place.
func TestChangedFile(t *testing.T) {
	path := write(t, conf)
	reloads := make(chan error, 10)
	server, err := Server(Options{Path: path, Section: "Server", Changed: func(err error) { reloads <- err }})
	if err != nil {
		t.Fatal(err)
	}
	bob, ann := digestmd5.NewClient(digestmd5.Clients, "bob", "new"), digestmd5.NewClient(digestmd5.Clients, "ann", "geheim")
	become := func(text string) {
		t.Helper()
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		server.(*reloading).lastRead.Store(0)
		if !server.Slow() {
			t.Error("an actor waits for the disk")
		}
	}
	if _, err := authenticate(t, server, bob); !errors.Is(err, sasl.ErrRefused) || server.Slow() {
		t.Errorf("bob isn't there yet: %v", err)
	}
	become(strings.Replace(conf, "user_ann", `user_bob="new" user_ann`, 1))
	if user, err := authenticate(t, server, bob); user != "bob" || err != nil || <-reloads != nil {
		t.Errorf("bob was added: %q, %v", user, err)
	}
	become("Server {")
	for range 2 {
		server.(*reloading).lastRead.Store(0)
		if user, err := authenticate(t, server, ann); user != "ann" || err != nil {
			t.Errorf("with a broken file: %q, %v", user, err)
		}
	}
	if err := <-reloads; err == nil || len(reloads) > 0 {
		t.Errorf("told %v, and %d more", err, len(reloads))
	}
}

func TestFileSavedByWindows(t *testing.T) {
	text := "\ufeff" + strings.ReplaceAll(conf, "\n", "\r\n")
	var wide []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		wide = binary.LittleEndian.AppendUint16(wide, unit)
	}
	client, err := Client(Options{Path: write(t, text), Section: "Client"})
	if err != nil {
		t.Fatal(err)
	}
	server, err := Server(Options{Path: write(t, string(wide)), Section: "Server"})
	if err != nil {
		t.Fatal(err)
	}
	if user, err := authenticate(t, server, client); user != "ann" {
		t.Errorf("the user is %q: %v", user, err)
	}
	if _, err := Server(Options{Path: write(t, string(wide[2:])), Section: "Server"}); !errors.Is(err, textfile.ErrNUL) {
		t.Errorf("UTF-16 without a byte order mark gives %v", err)
	}
}
