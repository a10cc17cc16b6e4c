package properties

import (
	"fmt"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"a=1", "1:a=1"},
		{"a = 1  ", "1:a=1"},
		{"a:1", "1:a=1"},
		{"a 1", "1:a=1"},
		{"a\t: 1", "1:a=1"},
		{"a==1", "1:a==1"},
		{"a=b:c d", "1:a=b:c d"},
		{"a", "1:a="},
		{"\n\n  # c\n ! c\na=1", "5:a=1"},
		{"a=1\r\nb=2\rc=3", "1:a=1 2:b=2 3:c=3"},
		{"a=1\\\n   ,2\\\n,3\nb=2", "1:a=1,2,3 4:b=2"},
		{"a=1\\\n# no comment", "1:a=1# no comment"},
		{`a=1\\` + "\nb=2", `1:a=1\ 2:b=2`},
		{`a=C:\\data\ttab`, "1:a=C:\\data\ttab"},
		{`a\=b\:c\ d=1`, "1:a=b:c d=1"},
		{`a=\u0041\u00e9\ud83d\ude00`, "1:a=Aé😀"},
		{`a=\ud83dx`, "1:a=\uFFFDx"},
		{"a=1\\", "1:a=1"},
		{"=1", "1:=1"},
		{`a=\`, "1:a="},
	} {
		entries, problems := Parse([]byte(c.text))
		var got []string
		for _, e := range entries {
			got = append(got, fmt.Sprintf("%d:%s=%s", e.First, e.Key, e.Value))
		}
		if text := strings.Join(got, " "); text != c.want || len(problems) > 0 {
			t.Errorf("%q: got %q, want %q; problems %v", c.text, text, c.want, problems)
		}
	}
	for _, text := range []string{`a=\u12`, `a=\u12g4`, `\u=1`, `a=\u+123`} {
		if _, problems := Parse([]byte(text)); len(problems) != 1 || problems[0].Line != 1 {
			t.Errorf("%q: problems %v, want one in line 1", text, problems)
		}
	}
}
