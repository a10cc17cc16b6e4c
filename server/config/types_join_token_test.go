package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestJoinTokenIsDecodedOnlyIfItIsText(t *testing.T) {
	binary := "\x00" + strings.Repeat("\x4e\x91\x63", 10)
	wide := strings.Repeat("a\x00", 16) + "\n\x00"
	for file, want := range map[string]string{binary: binary, "\xff\xfe" + wide: strings.Repeat("a", 16), wide: ""} {
		c := &Config{}
		c.Join.TokenFile = filepath.Join(t.TempDir(), "token")
		if err := os.WriteFile(c.Join.TokenFile, []byte(file), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := c.JoinToken(); got != want || (want == "") != strings.Contains(fmt.Sprint(err), "NUL bytes") {
			t.Errorf("the file %q is read as %q, %v", file, got, err)
		}
	}
}
