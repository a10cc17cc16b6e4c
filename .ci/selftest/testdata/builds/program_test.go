package builds

import (
	"os"
	"os/exec"
	"testing"
	"time"

	"example.com/small/actors/actortest/testinput"
)

func TestMain(m *testing.M) { testinput.Run(m) }

// TestProgram runs the program. It then breaks the file in EDIT, and dates the edit back as if the tests had continued for a minute.
func TestProgram(t *testing.T) {
	path, err := testinput.Build("example.com/small/cmd/troupe")
	if err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(path).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if path := os.Getenv("EDIT"); path != "" {
		past := time.Now().Add(-time.Minute)
		if os.WriteFile(path, []byte("broken"), 0o644) != nil || os.Chtimes(path, past, past) != nil {
			t.Fatal("cannot edit the file")
		}
	}
}
