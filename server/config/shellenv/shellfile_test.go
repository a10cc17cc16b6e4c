package shellenv

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

func TestRead(t *testing.T) {
	before := map[string]string{"SERVER_JVMFLAGS": "-Dold=1", "HOME": "/zk"}
	for _, c := range []struct{ text, want string }{
		{"A=1", "A=1"},
		{"export A=1 B=2", "A=1 B=2"},
		{"A=1; export A", "A=1"},
		{"# A=1\n  B=2 # C=3\n", "B=2"},
		{`A="-Dx=1 -Dy=2"`, "A=-Dx=1 -Dy=2"},
		{`A='$HOME "x"'`, `A=$HOME "x"`},
		{`A="a"'b'c`, "A=abc"},
		{`A="$SERVER_JVMFLAGS -Dnew=2"`, "A=-Dold=1 -Dnew=2"},
		{`export SERVER_JVMFLAGS="-Dnew=2 ${SERVER_JVMFLAGS}"`, "SERVER_JVMFLAGS=-Dnew=2 -Dold=1"},
		{"A=1\nA=\"$A 2\"\nA+=' 3'", "A=1 2 3"},
		{`A=${NONE:-other}${HOME:-x}`, "A=other/zk"},
		{"A=\"1 \\\n  2\"", "A=1   2"},
		{"A=\"1\n2\"\nB=3", "A=1\n2 B=3"},
		{`A=\$x\ y`, "A=$x y"},
		{`A="5\% \"q\""`, `A=5\% "q"`},
		{"A=1\r\nB=2\r\n", "A=1 B=2"},
		{"A=$", "A=$"},
		{"set -e\nA=", "A="},

		// A line that needs a shell sets nothing and is reported.
		{"A=$(hostname)\nB=1", "B=1 odd[1]"},
		{"A=`hostname`", "odd[1]"},
		{"ulimit -n 4096\nB=1", "B=1 odd[1]"},
		{"A=1 java -version", "odd[1]"},
		{"if [ -n \"$X\" ]; then\n  A=1\nfi\nB=2", "B=2 odd[1 2]"},
		{"[ -f x ] && A=1", "odd[1]"},
		{"A=1 && B=2", "odd[1]"},
		{"f() {\nA=1\n}\nB=1", "B=1 odd[1 2]"},
		{`A="open`, "odd[1]"},
		{". other.sh", "odd[1]"},
		{"A=${X%.*}", "odd[1]"},
	} {
		r := Read(c.text, func(name string) string { return before[name] })
		var got []string
		for _, name := range slices.Sorted(maps.Keys(r.Variables)) {
			got = append(got, name+"="+r.Variables[name])
		}
		if r.Odd != nil {
			got = append(got, fmt.Sprintf("odd%v", r.Odd))
		}
		if text := strings.Join(got, " "); text != c.want {
			t.Errorf("%q: got %q, want %q", c.text, text, c.want)
		}
	}
}

func TestEveryMixOfLineEnds(t *testing.T) {
	ends := []string{"\n", "\r\n", "\r"}
	for _, first := range ends {
		for _, second := range ends {
			for _, third := range ends {
				text := "#!/bin/sh" + first + "A=1 # comment" + second + "B=2" + third
				r := Read(text, func(string) string { return "" })
				if !maps.Equal(r.Variables, map[string]string{"A": "1", "B": "2"}) || r.Odd != nil {
					t.Errorf("%q: got %+v", text, r)
				}
			}
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add("export A=\"$B\\\n ${C:-d}\" #\nif x; then fi")
	f.Fuzz(func(t *testing.T, text string) {
		lines := 1 + strings.Count(text, "\n") + strings.Count(text, "\r")
		for _, line := range Read(text, func(string) string { return "" }).Odd {
			if line < 1 || line > lines {
				t.Fatalf("line %d of %d is odd", line, lines)
			}
		}
	})
}
