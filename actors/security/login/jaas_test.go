package login_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/login"
)

// show formats a parsed file as one line.
func show(f *login.JAASFile) string {
	var out strings.Builder
	for _, s := range f.Sections {
		out.WriteString("[" + s.Name + "]")
		for _, m := range s.Modules {
			fmt.Fprintf(&out, "%s %s", m.Class, m.Flag)
			for _, name := range slices.Sorted(maps.Keys(m.Options)) {
				fmt.Fprintf(&out, " %s=%q", name, m.Options[name])
			}
			out.WriteString(";")
		}
	}
	return out.String()
}

func property(name string) (string, bool) { return "value", name == "known" }

// Java 17 parses all of these inputs the same way.
func TestParse(t *testing.T) {
	for text, want := range map[string]string{
		"": "",
		"'A' { m required a=\"\xe4x\"; }; // \xfc": "[A]m required a=\"\ufffdx\";",
		"A { };":                                 "[A]",
		"A{m required;};B\n{n OPTIONAL x=y;\n};": `[A]m required;[B]n optional x="y";`,
		`"two words" { "m" "required" "a b"="c d"; };`:  `[two words]m required a b="c d";`,
		"A { m required a=b a=c; n sufficient; };":      `[A]m required a="c";n sufficient;`,
		"/* a\n*/ A // b\n{ / c\n m required; };":       `[A]m required;`,
		`A { m required a="\"\\\101\60\477\t\x"; };`:    `[A]m required a="\"\\A0'7\tx";`,
		`A { m required a="//" b="/*" c=""; };`:         `[A]m required a="//" b="/*" c="";`,
		"A { m required a=\"open\n; };":                 `[A]m required a="open";`,
		`A { m required a="x${known}${/}${known}"; };`:  `[A]m required a="xvalue/value";`,
		`A { m required a="${{known}}" b="${known"; };`: `[A]m required a="${{known}}" b="${known";`,
		"A { m-1.x_$* required user_jürgen=ä; };":       `[A]m-1.x_$* required user_jürgen="ä";`,
	} {
		f, err := login.ParseJAAS("f", []byte(text), property)
		if err != nil {
			t.Errorf("%s\n%v", text, err)
			continue
		}
		if got := show(f); got != want {
			t.Errorf("%s\ngot  %s\nwant %s", text, got, want)
		}
	}
}

func TestErrorsNameThePlace(t *testing.T) {
	for text, want := range map[string]string{
		"{":                                      `f:1: expected the name of a section, found "{"`,
		"A":                                      "f:1: expected { after the name of a section, found end of file",
		"A {\r\n m\r\n secret;\r\n};":            "f:3: expected a flag after the class of a login module: required,",
		"A { m required\n/*\n*/\nsecret; };":     `f:4: expected = after the name of an option, found ";"`,
		"A { m required password=two secret; };": `f:1: expected = after the name of an option, found ";"`,
		"A { m required password=secret\n n=x\n};": `f:3: expected the name of an option, or ; after the last one, found "}"`,
		"A { m required password=1secret; };":      `f:1: expected the value of an option, found a number: put text that`,
		"A { m required k=/etc/secret\n; };":       `f:2: expected the value of an option, found ";"`,
		"A { m required; }":                        "f:1: expected ; after the } of a section, found end of file",
		"A { m required; }\nsecret { };":           "f:2: expected ; after the } of a section",
		"A { m required\n a=\"secret;\n};\nB { };": `f:2: expected a closing " on this line`,
		"A { };\nA { };":                           "f:2: duplicate section A: remove one of them",
		"A { m required a=\"secret${secret}\"; };": "f:1: the value of an option refers to an undefined system property",
		"A { m required a='secret'; };":            "f:1: expected the value of an option, found single quotes",
	} {
		_, err := login.ParseJAAS("f", []byte(text), nil)
		if err == nil || !strings.HasPrefix(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s\ngot  %v\nwant %s", text, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(`A { m required a="\"${known}" b=c; }; // x`))
	f.Add([]byte("A { m required a=\"\\"))
	f.Fuzz(func(t *testing.T, text []byte) {
		file, err := login.ParseJAAS("f", text, property)
		if (file == nil) == (err == nil) {
			t.Errorf("%v, %v", file, err)
		}
	})
}
