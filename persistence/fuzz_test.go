package persistence

import "testing"

// FuzzParseMemberships checks that a membership file with a correct checksum reads back.
func FuzzParseMemberships(f *testing.F) {
	const members = "server.1=a:1:2:participant;0.0.0.0:2181\nserver.2=[::1]:1:2:observer\nversion=100000002\n"
	f.Add("[configured]\n" + members + "[current]\n" + members)
	f.Add("[configured]\n[current]\n[proposed]\n" + members + "[former]\n" + members)
	f.Fuzz(func(t *testing.T, body string) {
		m, err := parseMemberships(body)
		if err != nil {
			return
		}
		text := formatMemberships(m)
		if again, err := parseMemberships(text); err != nil || formatMemberships(again) != text {
			t.Fatalf("%q is read back as %+v, %v", text, again, err)
		}
	})
}
