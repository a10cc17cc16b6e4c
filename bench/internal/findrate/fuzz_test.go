//go:build unix

package findrate

import (
	"testing"
)

// FuzzParseGoal checks that a goal reads back from the form in which it is printed.
func FuzzParseGoal(f *testing.F) {
	for _, text := range []string{"p99=5ms", "99.9% ≤ 1.5µs", "median:500us", "max<1s", "20ms", "p0=1s"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		goal, err := ParseGoal(text)
		if again, _ := ParseGoal(goal.String()); err == nil && again != goal {
			t.Fatalf("%q is printed as %q, which is parsed as %v", text, goal, again)
		}
	})
}
