package screen

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestProgress(t *testing.T) {
	for name, c := range map[string]struct {
		create func(io.Writer) *Progress
		want   string
	}{
		"redrawn": {NewProgress, "\r10\x1b[K\r12\x1b[K\r14\x1b[K\r\x1b[K"},
		"logged":  {func(w io.Writer) *Progress { return ProgressFor(w, 500*time.Millisecond) }, "5\n10\n15\n"},
		"silent":  {func(w io.Writer) *Progress { return ProgressFor(w, 0) }, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			p := c.create(&out)
			for i := 1; i <= 15; i++ {
				<-time.After(100 * time.Millisecond)
				p.Show("%d", i)
			}
			p.Done()
			p.Done()
			if out.String() != c.want {
				t.Errorf("%s: got %q, want %q", name, out.String(), c.want)
			}
		})
	}
}
