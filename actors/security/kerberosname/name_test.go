package kerberosname

import (
	"strings"
	"testing"
)

func TestUser(t *testing.T) {
	const hadoop = `RULE:[2:$1@$0](hdfs@.*EXAMPLE.COM)s/.*/hdfs/ RULE:[2:$1@$0](rm@.*EXAMPLE.COM)s/.*/yarn/ DEFAULT`
	own := Options{DefaultRealm: "EXAMPLE.COM"}
	bare := Options{DefaultRealm: "EXAMPLE.COM", RemoveHost: true, RemoveRealm: true}
	with := func(o Options, rules string) Options { o.Rules = rules; return o }
	for _, test := range []struct {
		name      string
		options   Options
		principal string
		user      string
	}{
		{"a user keeps the realm", own, "alice@EXAMPLE.COM", "alice@EXAMPLE.COM"},
		{"a service keeps host and realm", own, "zk/host@EXAMPLE.COM", "zk/host@EXAMPLE.COM"},
		{"without a host", Options{DefaultRealm: "EXAMPLE.COM", RemoveHost: true}, "zk/host@EXAMPLE.COM", "zk@EXAMPLE.COM"},
		{"without a realm", Options{DefaultRealm: "EXAMPLE.COM", RemoveRealm: true}, "zk/host@EXAMPLE.COM", "zk/host"},
		{"without both", bare, "zk/host@EXAMPLE.COM", "zk"},
		{"users of another realm stay theirs", bare, "alice@OTHER.ORG", "alice@OTHER.ORG"},
		{"no default realm, no short names", Options{RemoveRealm: true}, "alice@EXAMPLE.COM", "alice@EXAMPLE.COM"},
		{"a name without a realm is whole", bare, "bob/the/builder", "bob/the/builder"},
		{"an empty host is a host", own, "alice/@EXAMPLE.COM", "alice/@EXAMPLE.COM"},
		{"Hadoop's services", with(bare, hadoop), "rm/node1@EXAMPLE.COM", "yarn"},
		{"Hadoop's users", with(bare, hadoop), "alice@EXAMPLE.COM", "alice"},
		{"host and realm are added to what a rule makes", with(own, hadoop), "rm/node1@EXAMPLE.COM", "yarn/node1@EXAMPLE.COM"},
		{"a rule for names of other length", with(bare, `RULE:[1:$1](.*)s/.*/x/`), "a/b@EXAMPLE.COM", "a/b@EXAMPLE.COM"},
		{"all of the name must match", with(bare, `RULE:[1:$1](ali)s/.*/x/ DEFAULT`), "alice@EXAMPLE.COM", "alice"},
		{"the first match", with(bare, `RULE:[1:$1]s/a/o/`), "banana@EXAMPLE.COM", "bonana"},
		{"each match", with(bare, `RULE:[1:$1]s/a/o/g`), "banana@EXAMPLE.COM", "bonono"},
		{"small letters", with(bare, `RULE:[1:$1]/L`), "Alice@EXAMPLE.COM", "alice"},
		{"small letters behind g", with(bare, `RULE:[1:$1@$0](.*@ad)s/@.*//g/LRULE:[1:$1]`), "Alice@ad", "alice"},
		{"groups and quotes", with(bare, `RULE:[2:$2;$1]s/([a-z]+);(.)(.*)/$2\$$10/`), "svc/host@EXAMPLE.COM", "s$host0"},
		{"not short after all", with(bare, `RULE:[1:$1@$0] DEFAULT`), "alice@EXAMPLE.COM", "alice@EXAMPLE.COM"},
	} {
		t.Run(test.name, func(t *testing.T) {
			mapper, err := New(test.options)
			if err != nil {
				t.Fatal(err)
			}
			if user, err := mapper.User(test.principal); user != test.user || err != nil {
				t.Errorf("%s is %q, %v; want %q", test.principal, user, err, test.user)
			}
		})
	}
}

func TestBrokenRules(t *testing.T) {
	for rules, want := range map[string]string{
		"DEFAULT RULE:[1:$1](a":    `rule 2, at "RULE:[1:$1](a": missing ) after the regular expression`,
		"default":                  "a rule must be DEFAULT or start with RULE:[",
		"RULE:[1$1]":               "expected [parts:format] after RULE:",
		"RULE:[3:$1]":              `invalid number of components "3"`,
		"RULE:[:$1]":               `invalid number of components ""`,
		"RULE:[1:$2]":              `$2 in format "$2"`,
		"RULE:[1:$]":               `$ in format "$"`,
		"RULE:[1:$1](*a)":          "missing argument to repetition operator",
		"RULE:[1:$1]s/a/b":         "invalid substitution: expected s/from/to/ or s/from/to/g",
		"RULE:[1:$1]s/(?=a)/b/":    "no lookaround",
		"RULE:[1:$1]s/a/$1/":       "refers to a group that does not exist: the expression has 0",
		`RULE:[1:$1]s/a/\/`:        "ends in a backslash",
		"RULE:[1:$1]s/a/b/gg":      `rule 2, at "g"`,
		"RULE:[1:$1]s/a/b/DEFAULT": "",
	} {
		_, err := New(Options{Rules: rules})
		if got := errorText(err); (want == "") != (err == nil) || !strings.Contains(got, want) {
			t.Errorf("%s: %q, want %q", rules, got, want)
		}
	}
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

func TestValidate(t *testing.T) {
	for name, valid := range map[string]bool{
		"alice": true, "alice@R": true, "a/b@R": true, "a/b/c": true, "a/b/c@R": false, "a@b@R": false, "a@b/R": false, "": true,
	} {
		if err := Validate(name); (err == nil) != valid {
			t.Errorf("%q: %v", name, err)
		}
	}
}
