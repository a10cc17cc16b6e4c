package subtree

import (
	"strconv"
	"testing"
)

// FuzzCriteria checks that sizes, ages and session ids are in range and read back from their usual notation.
func FuzzCriteria(f *testing.F) {
	for _, text := range []string{"200", "1.5 MB", "9.8 KiB", "NaN", "30d", "1h30m", "0x1000A2b3c4d0001"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		size, err := ParseSize(text)
		if again, _ := ParseSize(strconv.Itoa(size)); err == nil && (size < 0 || again != size) {
			t.Errorf("the size %q is %d, and then %d", text, size, again)
		}
		age, err := ParseAge(text)
		if again, _ := ParseAge(age.String()); err == nil && (age <= 0 || again != age) {
			t.Errorf("the age %q is %v, and then %v", text, age, again)
		}
		id, err := ParseSession(text)
		if again, _ := ParseSession(id.String()); err == nil && (id == 0 || again != id) {
			t.Errorf("the session %q is %v, and then %v", text, id, again)
		}
	})
}
