//go:build browser

package browser

import (
	"bytes"
	"compress/gzip"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/servertest"
)

func gzipped(t *testing.T, text string) string {
	t.Helper()
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	if _, err := w.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// TestExpensiveValues checks that values which are small to store but expensive to parse or draw produce a page of bounded size.
func TestExpensiveValues(t *testing.T) {
	s := open(t, servertest.Options{})
	c := s.connect()
	controls := gzipped(t, strings.Repeat("\x01", 1<<20))
	for path, value := range map[string]string{
		"/blank":  "x" + strings.Repeat("\n", 200_000) + "x",
		"/deep":   strings.Repeat("[", 100_000) + strings.Repeat("]", 100_000),
		"/digits": "a: 1\nb: " + strings.Repeat("1.", 45_000) + "x\n",
		"/tokens": "<a>" + strings.Repeat("<b/>", 24_000) + "</a>",
		"/bomb":   gzipped(t, strings.Repeat(controls, 4000)), // 4 GiB
	} {
		s.create(c, path, value)
		s.visit("/console/nodes?path=" + path)
		s.await(`!!document.querySelector("pre.value")`)
		elements := eval[int](s.tab, `document.querySelectorAll("pre.value *").length`)
		length := eval[int](s.tab, `document.querySelector("pre.value").textContent.length`)
		if elements > 25_000 || length > 6<<20 {
			t.Errorf("%s is drawn with %d elements and %d characters", path, elements, length)
		}
	}
}
