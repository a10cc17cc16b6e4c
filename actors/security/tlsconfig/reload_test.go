package tlsconfig_test

import (
	"os"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
)

// renewed replaces a file by renaming another over it, as certificate renewal tools do.
func renewed(t *testing.T, place, by tlsconfig.Store) {
	t.Helper()
	if err := os.Rename(by.Path, place.Path); err != nil {
		t.Fatal(err)
	}
}

func TestChangedFilesAreReloaded(t *testing.T) {
	ours, theirs := newIssuer(t, "ours"), newIssuer(t, "theirs")
	key, trust := ours.store("server", "first.example"), ours.trust()
	var told []error
	server := newSource(t, tlsconfig.Options{Key: key, Reload: true, Reloaded: func(err error) { told = append(told, err) }})
	fixed := newSource(t, tlsconfig.Options{Key: key})
	client := newSource(t, tlsconfig.Options{
		Trust: trust, SkipHostname: true, Reload: true, Reloaded: func(err error) { told = append(told, err) },
	})
	// The tls.Config values are created once, because a listener keeps its configuration for its lifetime.
	serves, fixedServes, dials := server.Server(), fixed.Server(), client.Client("any")
	sees := func(want string) {
		t.Helper()
		_, err, seen := connect(t, serves, dials)
		if err != nil || seen.PeerCertificates[0].DNSNames[0] != want {
			t.Fatalf("%v, %+v", err, seen.PeerCertificates)
		}
	}
	says := func(want string) {
		t.Helper()
		if len(told) != 1 || !fits(told[0], want) {
			t.Fatal(told)
		}
		told = nil
	}

	sees("first.example")
	sees("first.example")
	if len(told) > 0 {
		t.Fatal(told)
	}
	renewed(t, key, ours.store("server", "second.example"))
	sees("second.example")
	says("")
	if _, err, seen := connect(t, fixedServes, dials); err != nil || seen.PeerCertificates[0].DNSNames[0] != "first.example" {
		t.Error(err, seen.PeerCertificates)
	}

	write(t, "", key.Path, "half a certif")
	sees("second.example")
	sees("second.example")
	says("no private key")
	renewed(t, key, ours.store("server", "third.example"))
	sees("third.example")
	says("")

	renewed(t, trust, theirs.trust())
	if _, err, _ := connect(t, serves, dials); err == nil || !strings.Contains(err.Error(), "unknown authority") {
		t.Error(err)
	}
	says("")
	renewed(t, key, theirs.store("server", "fourth.example"))
	sees("fourth.example")
}

// A change is detected even if the file keeps its size and its modification time.
func TestChangeWithSameModTime(t *testing.T) {
	ours := newIssuer(t, "ours")
	key, changes := ours.store("server", "a.example"), 0
	info, err1 := os.Stat(key.Path)
	server := newSource(t, tlsconfig.Options{Key: key, Reload: true, Reloaded: func(error) { changes++ }})
	text, err2 := os.ReadFile(key.Path)
	if err1 != nil || err2 != nil {
		t.Fatal(err1, err2)
	}
	write(t, "", key.Path, strings.ReplaceAll(string(text), "CERTIFICATE", "CERTIFICATF"))
	if err := os.Chtimes(key.Path, info.ModTime(), info.ModTime()); err != nil {
		t.Fatal(err)
	}
	server.Server()
	if changes != 1 {
		t.Error(changes)
	}
}
