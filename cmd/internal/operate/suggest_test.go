package operate

import "testing"

func TestNearest(t *testing.T) {
	names := []string{"create", "delete", "deleteall", "get", "getAcl", "ls", "set", "top", "größe"}
	for word, want := range map[string]string{
		"gte": "get", "sl": "ls", "craete": "create", "crate": "create", "GETACL": "getAcl", "deletall": "deleteall", "del": "delete",
		"grösse": "größe", "foo": "", "x": "", "": "", "frobnicate": "",
	} {
		if got := Nearest(word, names); got != want {
			t.Errorf("%q: suggested %q, want %q", word, got, want)
		}
	}
}
