//go:build full && unix

package subject

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestServerInheritsNoSettings(t *testing.T) {
	settings := []string{"TROUPE_DATA_DIR", "ZOO_DATA_LOG_DIR", "ZOOKEEPER_SERVERS", "ZOOCFGDIR", "SERVER_JVMFLAGS", "KAFKA_OPTS", "JAVA_OPTS"}
	for _, name := range settings {
		t.Setenv(name, "production")
	}
	t.Setenv("GOGC", "77")
	program := filepath.Join(t.TempDir(), "a=b")
	if err := os.WriteFile(program, []byte("#!/bin/sh\necho 1.0\nenv\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	s, err := Troupe(program, "--set=forceSync=no", "--set=ssl.keyStore.password=a=b", "--join-token", "c", "--x")
	if err != nil {
		t.Fatal(err)
	}
	argv, err := s.Command(t.TempDir(), []Member{{ID: 1}}, 0)
	if err != nil {
		t.Fatal(err)
	}
	inherited, err := exec.CommandContext(t.Context(), argv[0], argv[1:]...).Output()
	if err != nil || !strings.Contains(string(inherited), "GOGC=77") {
		t.Fatalf("the server did not inherit GOGC: %v", err)
	}
	for _, name := range settings {
		if strings.Contains(string(inherited), name+"=") || !strings.Contains(s.Version, name) {
			t.Errorf("%s was inherited, or is missing from the version %q", name, s.Version)
		}
	}
	for _, want := range []string{"GOGC=77", "--set=forceSync=no --set=ssl.keyStore.password=*** --join-token *** --x"} {
		if !strings.Contains(s.Version, want) {
			t.Errorf("the version %q lacks %q", s.Version, want)
		}
	}
}
