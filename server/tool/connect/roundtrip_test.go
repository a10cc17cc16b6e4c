package connect

import (
	"path/filepath"
	"strings"
	"testing"
)

// TestValuesReadBackOrFail checks that a value is either stored exactly, without adding settings, or rejected with the cause.
func TestValuesReadBackOrFail(t *testing.T) {
	const empty = "[a]\n"
	for _, c := range []struct{ file, value, problem string }{
		{empty, "x\nserver = evil", ""}, {empty, "x\r[b]", ""}, {empty, "#x # y", ""}, {empty, "=x=y", ""}, {empty, ":x", ""},
		{empty, "[b]", ""}, {empty, `x\`, ""}, {empty, `\u0041\n`, ""}, {empty, "", ""}, {empty, "\x00é\t\x7f\u0085\u202e\U000e0001x", ""},
		{empty, " secret", "whitespace"}, {empty, "secret\n", "whitespace"}, {empty, "secret\u00a0", "whitespace"},
		{empty, "secret\xff", "UTF-8"}, {"[a]\nserver = b\\\n", "secret", "backslash"},
	} {
		path := filepath.Join(t.TempDir(), "profiles")
		text := ParseProfileText([]byte(c.file))
		text.Set("a", "auth", c.value)
		failed := text.Write(path)
		f, err := ReadProfiles(path, []string{"auth", "server"})
		switch {
		case err != nil:
			t.Errorf("%q: %v", c.value, err)
		case c.problem != "":
			if failed == nil || !strings.Contains(failed.Error(), c.problem) || strings.Contains(failed.Error(), "secret") || f.Profiles != nil {
				t.Errorf("%q: error %v, stored %v", c.value, failed, f.Profiles)
			}
		case failed != nil || len(f.Profiles) != 1 || len(f.Profiles[0].Settings) != 1 || f.Profiles[0].Settings[0].Value != c.value:
			t.Errorf("%q: error %v, stored %v", c.value, failed, f.Profiles)
		}
	}
	for _, name := range []string{"a\nb", "a]", "a=b", " a", "a\u00a0", "a\xff"} {
		if err := ParseProfileText(nil).Add(name); err == nil {
			t.Errorf("the name %q was accepted", name)
		}
	}
}
