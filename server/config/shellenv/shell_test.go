package shellenv

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// describe sources text and returns the variable A, followed by the skipped statements. An Unknown gap is shown as <line>.
func describe(dir, text string) string {
	env := map[string]string{"DIR": dir, "PWD": "/", "OLD": "-Dold"}
	s := New(Options{ReadFile: os.ReadFile, Args: []string{"/zk/bin/zkServer.sh", "start"},
		Lookup: func(name string) (string, bool) { value, ok := env[name]; return value, ok }})
	s.Source(filepath.Join(dir, "java.env"), []byte(text))
	var b strings.Builder
	for _, r := range s.Variables()["A"].Value {
		switch gap, ok := s.gapOf(r); {
		case !ok:
			b.WriteRune(r)
		case gap.Kind == Unset:
			fmt.Fprintf(&b, "<%s>", gap.Text)
		default:
			fmt.Fprintf(&b, "<%d>", gap.Line)
		}
	}
	for _, gap := range s.Skipped() {
		fmt.Fprintf(&b, " %s@%d", map[Kind]string{Command: "command", MissingFile: "missing", BadSyntax: "syntax", Opaque: "opaque"}[gap.Kind],
			gap.Line)
	}
	return strings.TrimSpace(strings.ReplaceAll(b.String(), dir, "DIR"))
}

func TestSource(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"1.sh": "A+=1", "2.sh": "A+=2; return; A+=3", "secret": "pw\n", "self": `. "$DIR/self"`} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct{ text, want string }{
		{`A="$OLD ${NONE:-$DIR/x} ${OLD:+y} ${OLD#-D} $((2*3))"`, "-Dold DIR/x y old 6"},
		{`: ${A:=1}; : ${A:=2}`, "1"},
		{`B=(1 2); B+=(3); A="${B[*]}"`, "1 2 3"},
		{`export "A=1 2"`, "1 2"},
		{`A=1; unset A; A=${A-2}`, "2"},
		{`A=1; (A=2); A=3 true`, "1"},
		{`eval "A=\$OLD"`, "-Dold"},
		{`if [ "x$NONE" != x ]; then A=1; elif [[ $1 == st* && -d $DIR ]]; then A=2; else A=3; fi`, "2"},
		{`[ -z "$NONE" -a ! -f $DIR/none ] && A=1 || A=2`, "1"},
		{`case $1 in stop) A=1;; start|restart) A=2;; *) A=3;; esac`, "2"},
		{`add() { local B=$1; A+=$B; }; B=0; add 1; add 2; A+=$B`, "120"},
		{`for f in "$DIR"/*.sh; do [ -r "$f" ] || continue; . "$f"; done; A+=4`, "124"},
		{`source $DIR/gone/../1.sh`, "1"},
		{`A=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)/x`, "DIR/x"},
		{"A=`dirname $0`:$(cat $DIR/secret):$(<$DIR/secret)", "/zk/bin:pw:pw"},
		{"[ -x /none/java ] || exit 1\nA=1", "1"},
		{"if false; then B=1; fi; A=$B$C", "<C>"},

		{"B=$(free | awk x)\nA=\"-Xmx${B}m -Dx\"", "-Xmx<1>m -Dx"},
		{"B=$(nproc)\nA=$((B*2))", "<2>"},
		{"B=$(x)\nA=${B%%*}", "<1>"},
		{"A='a b'\nif x; then A=\"c $A\"; else A=\"$A d\"; fi", "c<2> a b d<2> command@2"},
		{"if x; then A=1; else A=1; fi", "1 command@1"},
		{"A=a\nx || return\nA+=' b'", "a b<2> command@2"},
		{"for i in 1 2; do x && break; done\nA=after", "after command@1"},
		{"for i in 1 2; do x && continue; return; done\nA=after", "after<1><1> command@1"},
		{"case $(uname) in Linux) A=1;; esac", "1<1>"},
		{"read -r A <$DIR/secret", "<1>"},
		{"[ -f $NONE/x ] && A=1", "1<1>"},
		{"ulimit -n 1\necho hello\nA=1", "1 command@1"},
		{". $DIR/none", "missing@1"},
		{". $DIR", "opaque@1"},
		{". $NONE/x", "opaque@1"},
		{"eval $(x)\nexport $(y)", "opaque@1 opaque@2"},
		{"A=1\nB=\"open", "1 syntax@2"},
		{"A=-a -b", "syntax@1"},
		{". $DIR/self", "opaque@0"},
		{"f() { B=$B$B.; f; f; }; f", "opaque@0"},
	} {
		if got := describe(dir, c.text); got != c.want {
			t.Errorf("%q: got %q, want %q", c.text, got, c.want)
		}
	}
}

func TestSourceChangesNoFile(t *testing.T) {
	dir := t.TempDir()
	describe(dir, "touch $DIR/a; echo x >$DIR/b; A=$(mkdir $DIR/c); >$DIR/d")
	if entries, err := os.ReadDir(dir); err != nil || len(entries) > 0 {
		t.Fatalf("the directory contains %v (%v)", entries, err)
	}
}

func FuzzSource(f *testing.F) {
	f.Add("f() { local A=${1:-$(x)}; }; for i in a b; do [[ $i = a ]] && f $((1+i)); done; case $A in *) eval B=1;; esac")
	f.Fuzz(func(t *testing.T, text string) {
		s := New(Options{Lookup: func(string) (string, bool) { return "", false }})
		s.Source("file", []byte(text))
		for _, gap := range s.Skipped() {
			if gap.File != "file" || gap.Reason == "" {
				t.Fatalf("incomplete gap %+v", gap)
			}
		}
	})
}
