//go:build browser

package browser

import (
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// control presses a key with Ctrl.
func (b *tab) control(key string) {
	b.t.Helper()
	do(b, "press Ctrl+"+key, chromedp.KeyEvent(key, chromedp.KeyModifiers(chromedp.ModifierCtrl)))
}

// TestTwoEdit has two users edit one node. The second user to save sees the first user's change, and neither change is lost.
func TestTwoEdit(t *testing.T) {
	s, c := writer(t)
	s.create(c, "/limits", "a: 1\nb: 2\nc: 3\n")
	other := s.newTab()
	other.mayWrite()
	for _, b := range []*tab{s.tab, other} {
		b.visit("/console/nodes?path=/limits")
		b.click("Edit")
	}
	s.fill("New value", "a: 10\nb: 2\nc: 3\n")
	other.fill("New value", "a: 1\nb: 2\nc: 30\n")
	s.click("Save over version 0")
	s.see("version 1")
	other.see("Another client saved version 1 while you were editing.")
	other.click("Save over version 0")
	other.see("Their changes")
	other.click("Merge both")
	other.click("Save over version 1")
	other.see("version 2")
	if got := value(t, c, "/limits"); got != "a: 10\nb: 2\nc: 30\n" {
		t.Errorf("the value is %q", got)
	}
	s.see("Changed to version 2.")
	if shown := eval[string](s.tab, `document.querySelector("pre.value").textContent`); shown != "a: 10\nb: 2\nc: 3\n" {
		t.Errorf("the first page shows %q before the user clicked Show", shown)
	}
	s.click("Show")
	s.see("c: 30")
}

// TestKeyboardEdits edits, saves and undoes with the keyboard only. An unsaved draft survives a visit to another node.
func TestKeyboardEdits(t *testing.T) {
	s, c := writer(t)
	s.create(c, "/one", `{"a":1,"b":12345678901234567890}`, "/two", "x")
	s.visit("/console/nodes?path=/one")
	s.focus("Edit")
	s.keys(kb.Enter)
	s.await(`document.activeElement.tagName === "TEXTAREA"`)
	s.fill("New value", `{"a": 2, "b": 12345678901234567890`)
	s.see("The value is no longer valid JSON")
	s.keys(kb.Escape)
	s.visit("/console/nodes?path=/two")
	s.see("Unsaved drafts: /one")
	s.focus("/one")
	s.keys(kb.Enter)
	s.focus("Resume editing")
	s.keys(kb.Enter)
	s.await(`document.activeElement.tagName === "TEXTAREA"`)
	do(s.tab, "go to the end", chromedp.KeyEvent(kb.End, chromedp.KeyModifiers(chromedp.ModifierCtrl)))
	s.keys("}")
	s.control("s")
	s.see("Undo save")
	if got := value(t, c, "/one"); got != `{"a":2,"b":12345678901234567890}` {
		t.Errorf("the saved value is %s", got)
	}
	s.control("z")
	s.see("version 2")
	if got := value(t, c, "/one"); got != `{"a":1,"b":12345678901234567890}` {
		t.Errorf("the value after undo is %s", got)
	}
}
