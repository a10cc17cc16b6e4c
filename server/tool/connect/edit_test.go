package connect

import (
	"os"
	"path/filepath"
	"testing"
)

// TestChangesKeepTheRest checks that edits preserve comments, order and the formatting of other lines.
func TestChangesKeepTheRest(t *testing.T) {
	addB := func(text *ProfileText) {
		if err := text.Add("b"); err != nil {
			t.Error(err)
		}
		text.Set("b", "server", "c")
	}
	for name, c := range map[string]struct {
		text   string
		change func(*ProfileText)
		want   string
	}{
		"set": {"# x\n[a]\nserver=b\n\n[b]\nserver=c\n", func(t *ProfileText) { t.Set("a", "server", `d\e`) },
			"# x\n[a]\nserver = d\\\\e\n\n[b]\nserver=c\n"},
		"new setting": {"[a]\nserver=b\n\n# of b\n[b]\n", func(t *ProfileText) { t.Set("a", "color", "red") },
			"[a]\nserver=b\ncolor = red\n\n# of b\n[b]\n"},
		"several values": {"[a]\nauth=1\nserver=b\nauth=2\\\n3\n", func(t *ProfileText) { t.Set("a", "auth", "4", "5") },
			"[a]\nauth = 4\nauth = 5\nserver=b\n"},
		"none":            {"[a]\nauth=1\nserver=b\n", func(t *ProfileText) { t.Set("a", "auth") }, "[a]\nserver=b\n"},
		"new profile":     {"[a]\nserver=b", addB, "[a]\nserver=b\n\n[b]\nserver = c\n"},
		"first profile":   {"", addB, "[b]\nserver = c\n"},
		"remove":          {"# x\n[a]\nserver=b\n\n[b]\nserver=c\n", func(t *ProfileText) { t.Remove("a") }, "# x\n[b]\nserver=c\n"},
		"remove the last": {"[a]\nserver=b\n\n[b]\nserver=c\n", func(t *ProfileText) { t.Remove("b") }, "[a]\nserver=b\n"},
		"remove none":     {"[a]\r\nserver=b\r\n", func(t *ProfileText) { t.Remove("b") }, "[a]\r\nserver=b\r\n"},
	} {
		text := ParseProfileText([]byte(c.text))
		c.change(text)
		if got := string(text.Bytes()); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// TestWriteKeepsLinksAndSecrets checks that a symbolic link is preserved and that only the owner can read the file.
func TestWriteKeepsLinksAndSecrets(t *testing.T) {
	dir := t.TempDir()
	target, link := filepath.Join(dir, "ours"), filepath.Join(dir, "profiles")
	if err := os.WriteFile(target, []byte("[a]\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(target, link); err != nil {
		t.Fatal(err)
	}
	if err := ParseProfileText([]byte("[b]")).Write(link); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(target)
	info, _ := os.Stat(target)
	if err != nil || string(text) != "[b]\n" || info.Mode().Perm() != 0o600 {
		t.Errorf("the file has %q, mode %v (%v)", text, info.Mode(), err)
	}
}
