//go:build unix

package main

import (
	"crypto/x509"
	"debug/buildinfo"
	"encoding/pem"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
)

func TestPackageContents(t *testing.T) {
	t.Chdir(repositoryRoot)
	r := fakeRelease(t, "1.2.3")
	for _, command := range []string{"dpkg-deb --contents troupe_1.2.3_arm64.deb", "rpm -qlp troupe-1.2.3-1.aarch64.rpm"} {
		listing := run(t, r, strings.Fields(command)...)
		for _, want := range []string{
			"/troupe/" + noticesName, "/man1/troupe.1.gz", "/man1/troupe-serve.1.gz", "/completions/troupe", "/troupe.fish", "/_troupe",
			"/usr/share/troupe/monitoring/alerts.yaml", "/usr/share/troupe/monitoring/dashboard.json",
		} {
			if !strings.Contains(listing, want+"\n") {
				t.Errorf("%s does not list %s", command, want)
			}
		}
	}
}

func TestImageHasCertificatesAndNotices(t *testing.T) {
	t.Chdir(repositoryRoot)
	text, err := os.ReadFile("Dockerfile")
	if err != nil {
		t.Fatal(err)
	}
	spec, err := parseDockerfile(string(text))
	if err != nil {
		t.Fatal(err)
	}
	entries, err := (&release{temp: t.TempDir()}).imageFiles(t.Context(), spec)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(entries["usr/share/licenses/troupe/"+noticesName].content), "github.com/rs/zerolog@") {
		t.Error("the image lacks the notices")
	}
	var names []string
	for block, rest := pem.Decode(entries["etc/ssl/certs/ca-certificates.crt"].content); block != nil; block, rest = pem.Decode(rest) {
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			t.Fatal(err)
		}
		names = append(names, cert.Subject.CommonName)
	}
	if !slices.Contains(names, "ISRG Root X1") || !slices.Contains(names, "Amazon Root CA 1") {
		t.Errorf("the image lacks a widely used CA: %q", names)
	}
}

func TestBinaryPrintsTheNotices(t *testing.T) {
	output, err := exec.CommandContext(t.Context(), artifact(t, "troupe-*-linux-*"), "version", "--licenses").Output()
	notices, readErr := os.ReadFile(filepath.Join(repositoryRoot, noticesFile))
	if err != nil || readErr != nil || !strings.HasSuffix(string(output), string(notices)) {
		t.Fatalf("the output differs from %s: %v, %v", noticesFile, err, readErr)
	}
	// Only the binary for Windows links mousetrap.
	for _, want := range []string{"Go runtime", "/mousetrap@", "/NOTICE", "Bigelow & Holmes", "Web console: preact", "certdata.txt"} {
		if !strings.Contains(string(output), want) {
			t.Errorf("the notices lack %q", want)
		}
	}
}

func TestBuildsAreProfileGuided(t *testing.T) {
	info, err := buildinfo.ReadFile(artifact(t, "troupe-*-linux-*"))
	if err != nil || !strings.Contains(info.String(), "-pgo="+filepath.Base(profileFile)) {
		t.Errorf("the binary was built without the profile: %v, %v", info, err)
	}
	dockerfile, err := os.ReadFile(filepath.Join(repositoryRoot, "Dockerfile"))
	if err != nil || !strings.Contains(string(dockerfile), "-pgo="+profileFile) {
		t.Errorf("the Dockerfile builds without the profile: %v", err)
	}
}

func TestModuleWithoutNoticeIsRejected(t *testing.T) {
	t.Chdir(repositoryRoot)
	err := checkNotices([]*debug.Module{{Path: "github.com/rs/zerolog", Version: "v0.0.1"}})
	if err == nil || !strings.Contains(err.Error(), "lacks the linked module") {
		t.Errorf("got %v", err)
	}
}
