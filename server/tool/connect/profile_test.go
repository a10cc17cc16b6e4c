package connect

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func writeProfiles(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "profiles")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestProfiles(t *testing.T) {
	path := writeProfiles(t, "# ours\n[prod]\nserver = zk1:2281,\\\n  zk2:2281\nauth=digest:ann:a=b\n\n[test]\r\nserver: localhost\r\n")
	f, err := ReadProfiles(path, []string{"server", "auth"})
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(f.Names(), " "); got != "prod test" {
		t.Errorf("names %s", got)
	}
	prod, err := f.Find("prod")
	if err != nil {
		t.Fatal(err)
	}
	want := []Setting{{"server", "zk1:2281,zk2:2281", 3}, {"auth", "digest:ann:a=b", 5}}
	if len(prod.Settings) != 2 || prod.Settings[0] != want[0] || prod.Settings[1] != want[1] {
		t.Errorf("settings %+v, want %+v", prod.Settings, want)
	}
	if _, err := f.Find("live"); err == nil || !strings.Contains(err.Error(), "prod, test") {
		t.Errorf("an unknown name: %v", err)
	}
}

func TestNoFileHasNoProfiles(t *testing.T) {
	f, err := ReadProfiles(filepath.Join(t.TempDir(), "none"), nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.Find("prod"); err == nil || !strings.Contains(err.Error(), f.Path) {
		t.Errorf("error %v", err)
	}
}

func TestMistakesHaveTheirLine(t *testing.T) {
	for text, want := range map[string]string{
		"server=a\n[prod]\n":                  ":1: server appears before",
		"[prod]\npasswort=geheim\n":           `:2: unknown setting "passwort"`,
		"[prod]\n[prod]\n":                    ":2: duplicate context prod",
		"[my prod]\n":                         ":1: expected a context name",
		"[prod\n":                             ":1: expected a context name",
		"[]\n":                                ":1: expected a context name",
		"[prod]\nserver=\\u12 geheim\n":       ":2: malformed escape",
		"[a]\nx=geheim\n[b]\ny=auch geheim\n": ":4: unknown setting",
	} {
		path := writeProfiles(t, text)
		_, err := ReadProfiles(path, []string{"server"})
		if err == nil || !strings.Contains(err.Error(), path+want) || strings.Contains(err.Error(), "geheim") {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

func TestDefaultPath(t *testing.T) {
	t.Setenv("HOME", "/ann")
	for config, want := range map[string]string{
		"": "/ann/.config/troupe/profiles", "/etc/ann": "/etc/ann/troupe/profiles", "relative": "/ann/.config/troupe/profiles",
	} {
		t.Setenv("XDG_CONFIG_HOME", config)
		if got := DefaultProfilePath(); got != want {
			t.Errorf("with %q: %s, want %s", config, got, want)
		}
	}
}
