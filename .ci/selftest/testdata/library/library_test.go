package library

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

// TestFile checks the file in READ, which may be missing. It then breaks the file in EDIT, in a way that Go alone does not notice.
func TestFile(t *testing.T) {
	path, _ := filepath.Abs(os.Getenv("READ"))
	if text, _ := os.ReadFile(path); string(text) == "broken\n" {
		t.Fatal("the file is broken")
	}
	if path := os.Getenv("EDIT"); path != "" {
		past := time.Now().Add(-time.Minute)
		if os.WriteFile(path, []byte("broken\n"), 0o644) != nil || os.Chtimes(path, past, past) != nil {
			t.Fatal("cannot edit the file")
		}
	}
}
