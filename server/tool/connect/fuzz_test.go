package connect

import (
	"slices"
	"testing"
)

// FuzzSet checks that a value is either rejected or stored in a valid file, without a change to any other setting.
func FuzzSet(f *testing.F) {
	f.Add("# x\r\n[a]\r\nauth = old\\\r\n  more\r\n[b]\r\nserver: \\u0041\r\n", "x\nserver = y\\")
	f.Add("[a]\nserver = b\\\n", " \u202e")
	keys := []string{"auth", "server"}
	settings := func(profiles []Profile) (own, others []string) {
		for _, p := range profiles {
			others = append(others, p.Name)
			for _, s := range p.Settings {
				if p.Name == "a" && s.Key == "auth" {
					own = append(own, s.Value)
				} else {
					others = append(others, s.Key+"="+s.Value)
				}
			}
		}
		return own, others
	}
	f.Fuzz(func(t *testing.T, file, value string) {
		before, err := ParseProfiles("file", []byte(file), keys)
		text := ParseProfileText([]byte(file))
		if text.Set("a", "auth", value); err != nil || text.err != nil || text.section("a") == nil {
			return
		}
		after, err := ParseProfiles("file", text.Bytes(), keys)
		_, want := settings(before)
		if own, others := settings(after); err != nil || !slices.Equal(own, []string{value}) || !slices.Equal(others, want) {
			t.Fatalf("%q became %q, %v", file, text.Bytes(), err)
		}
	})
}
