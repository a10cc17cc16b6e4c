package text

import "testing"

func TestShellWord(t *testing.T) {
	for text, want := range map[string]string{
		"": "''", "s3://b/é-1_a.backup": "s3://b/é-1_a.backup", "zk1:2181,zk2:2181": "zk1:2181,zk2:2181", "it's": `'it'\''s'`,
	} {
		if got := ShellWord(text); got != want {
			t.Errorf("ShellWord(%q) = %s, want %s", text, got, want)
		}
	}
	for _, r := range " \t\n\"$`\\&;()<>|*?[]{}#~!" {
		if text := "a" + string(r); ShellWord(text) != "'"+text+"'" {
			t.Errorf("%q is not quoted", text)
		}
	}
}
