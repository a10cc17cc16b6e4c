//go:build browser

package browser

import (
	"fmt"
	"testing"

	"github.com/dustin/go-humanize"

	"github.com/troupekeeper/troupe/server/servertest"
)

// TestSizesMatchTheCommandLine checks that the console formats sizes exactly as humanize.IBytes does, including at rounding boundaries.
func TestSizesMatchTheCommandLine(t *testing.T) {
	s := open(t, servertest.Options{})
	s.visit("/")
	eval[bool](s.tab, `(import("/console/web/lib/format.js").then(format => { window.bytes = format.bytes; }), true)`)
	s.await(`"bytes" in window`)
	for unit := 1.0; unit <= humanize.TiByte; unit *= 1024 {
		for _, factor := range []float64{0, 1, 1.05, 1.25, 1.5, 9.95, 10, 10.5, 99.5, 512, 976.6, 1000, 1023.5} {
			middle := uint64(factor * unit)
			for n := max(middle, 1) - 1; n <= middle+1; n++ {
				if got, want := eval[string](s.tab, fmt.Sprintf("bytes(%d)", n)), humanize.IBytes(n); got != want {
					t.Errorf("bytes(%d) = %q, want %q", n, got, want)
				}
			}
		}
	}
}
