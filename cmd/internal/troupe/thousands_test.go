package troupe

import (
	"strings"
	"testing"
)

func TestRateWithAThousandsSeparatorGetsANote(t *testing.T) {
	t.Parallel()
	a := startApplications(t, 1)
	for rate, want := range map[string]bool{"10.000": true, "10.5": false, "0.125": false, "10000": false} {
		if out, _ := a.run("limit add --yes --user batch --rate " + rate); strings.Contains(out, "thousands") != want {
			t.Errorf("%s: %s", rate, out)
		}
	}
}
