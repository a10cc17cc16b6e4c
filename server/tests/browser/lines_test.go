//go:build browser

package browser

import (
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/servertest"
)

// numberedText returns n lines that start with their own number. Every tenth line is long enough to wrap.
func numberedText(n int) string {
	var text strings.Builder
	for i := 1; i <= n; i++ {
		fmt.Fprintf(&text, "L%d", i)
		if i%10 == 1 {
			text.WriteString(strings.Repeat(" wraps\there 世界", 12) + strings.Repeat("x", 150))
		}
		text.WriteByte('\n')
	}
	return text.String()
}

// awaitNumber scrolls an element to its end, and waits until the number of a line is visible at the height of the text that follows it.
func (b *tab) awaitNumber(scrolled string, line int) {
	b.t.Helper()
	b.await(fmt.Sprintf(`((box, line) => {
		box.scrollTop = box.scrollHeight;
		const number = box.parentElement.querySelector("[data-line='" + line + "']");
		if (!number?.nextSibling.data.startsWith("L" + line)) return false;
		const text = new Range();
		text.selectNode(number.nextSibling);
		const top = number.getBoundingClientRect().top, outer = box.getBoundingClientRect();
		return Math.abs(text.getClientRects()[0].top - top) < 5 && top > outer.top && top < outer.bottom;
	})(document.querySelector(%q), %d)`, scrolled, line))
}

// TestLineNumbers checks that numbers stay with their lines after wrapped lines, in small and large values, and that they are not copied.
func TestLineNumbers(t *testing.T) {
	s, c := writer(t)
	for _, lines := range []int{300, 3000} {
		path, text := fmt.Sprintf("/lines-%d", lines), numberedText(lines)
		s.create(c, path, text)
		s.visit("/console/nodes?path=" + path)
		s.await(`!!document.querySelector("pre.value")`)
		s.awaitNumber("pre.value", lines)
		if got := s.copied("pre.value"); strings.TrimSuffix(got, "\n") != strings.TrimSuffix(text, "\n") {
			t.Errorf("%s: the copied text has %d bytes and the value %d; it starts with %.40q", path, len(got), len(text), got)
		}
		s.click("Edit")
		s.focus("New value")
		s.awaitNumber("textarea", lines)
		s.await(`document.querySelector("textarea").scrollHeight === document.querySelector(".text-copy").scrollHeight`)
	}
}

// TestDiffsNeedNoColor checks the copied text and the labels of the diff that the editor and the history share.
func TestDiffsNeedNoColor(t *testing.T) {
	s, c := writer(t)
	head := strings.Repeat("x\n", 9)
	s.create(c, "/limits", head+"rate 110\n")
	s.visit("/console/nodes?path=/limits")
	s.click("Edit")
	s.fill("New value", head+"rate 111\nnew\n")
	s.await(`[...document.querySelectorAll(".diff .sign")].map(e => e.ariaLabel).join(" ").endsWith(
		"unchanged line 9: deleted line 10: added line 10: added line 11:") && document.querySelector(".diff").innerText.endsWith("new")`)
	if got, want := s.copied(".diff"), "⋯ 6 unchanged lines\n  x\n  x\n  x\n- rate 110\n+ rate 111\n+ new"; got != want {
		t.Errorf("the copied diff is %q, want %q", got, want)
	}
}

// TestChangesNeedNoColor checks that the text of a change separates the old value from the new one.
func TestChangesNeedNoColor(t *testing.T) {
	s := open(t, servertest.Options{})
	c := s.connect()
	s.visit("/console/changes")
	s.await(`document.querySelector("main [role=status]")?.innerText === "live"`)
	s.create(c, "/n", "110")
	for _, step := range [][2]string{
		{"111", "110 → 111"}, {"111 😀", "111 → 111 😀"}, {"111 😁", "111 [😀 → 😁]"},
		{"111 😁!", "111 😁[+ !]"}, {"111 😁", "111 😁[- !]"},
	} {
		if _, err := c.Set(t.Context(), "/n", []byte(step[0]), -1); err != nil {
			t.Fatal(err)
		}
		s.await(fmt.Sprintf(`document.querySelector(".inline-diff")?.textContent === %q`, step[1]))
	}
}
