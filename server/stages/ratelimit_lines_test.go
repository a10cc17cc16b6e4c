package stages

import "testing"

func TestLimitsWithEachLineEnd(t *testing.T) {
	for _, end := range []string{"\n", "\r\n", "\r"} {
		limits, fallback, err := parseLimits("# comment" + end + "a=1" + end + "b=2" + end + "*=3" + end)
		if err != nil || len(limits) != 2 || fallback == nil {
			t.Errorf("%q: got %v, %v, %v, want two limits and a default", end, limits, fallback, err)
		}
	}
}
