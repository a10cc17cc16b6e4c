//go:build full

package servertest

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func syncPath(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

func TestCutPowerDiscardsOnlyUnsyncedChanges(t *testing.T) {
	t.Parallel()
	for _, faults := range []bool{false, true} {
		e := New(t, Options{Program: TroupeAt("unused"), PowerFailures: true, Faults: faults})
		m := e.Members[0]
		path := func(name string) string { return filepath.Join(m.DataDir(), name) }
		var err error
		m.OnHost(func() {
			err = errors.Join(os.WriteFile(path("synced"), []byte("old"), 0o600), syncPath(path("synced")), syncPath(path(".")))
			f, openErr := os.OpenFile(path("synced"), os.O_WRONLY, 0)
			_, writeErr := f.WriteString("new and longer")
			err = errors.Join(err, openErr, writeErr, f.Close(), os.Rename(path("synced"), path("renamed")), os.Mkdir(path("created"), 0o700))
		})
		if err != nil {
			t.Fatal(err)
		}
		e.CutPower(m)
		m.OnHost(func() {
			data, _ := os.ReadFile(path("synced"))
			if names, _ := filepath.Glob(path("*")); string(data) != "old" || len(names) != 1 {
				t.Errorf("the synced file contains %q, and the directory has %v", data, names)
			}
		})
	}
}
