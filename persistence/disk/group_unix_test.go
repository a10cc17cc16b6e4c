//go:build unix

package disk

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestInheritGroupWrite(t *testing.T) {
	for _, c := range []struct{ parent, before, want os.FileMode }{
		{0o770 | os.ModeSetgid, 0o750 | os.ModeSetgid, 0o770 | os.ModeSetgid},
		{0o777, 0o750, 0o770},
		{0o750, 0o750, 0o750},
		{0o770, 0o700, 0o700},
		{0o777 | os.ModeSticky, 0o750, 0o750},
	} {
		parent := t.TempDir()
		dir := filepath.Join(parent, "log")
		if err := errors.Join(os.Mkdir(dir, 0o700), os.Chmod(dir, c.before), os.Chmod(parent, c.parent)); err != nil {
			t.Fatal(err)
		}
		InheritGroupWrite(OSFS{}, dir)
		info, err := os.Stat(dir)
		if err != nil {
			t.Fatal(err)
		}
		if got := info.Mode() &^ os.ModeDir; got != c.want {
			t.Errorf("%v in %v became %v, want %v", c.before, c.parent, got, c.want)
		}
	}
}
