//go:build browser

package browser

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/troupekeeper/troupe/server/servertest"
)

const (
	dubboStored  = "dubbo%3A%2F%2F10.0.0.7%3A20880%2FOrders%3Fside%3Dprovider"
	dubboDecoded = "dubbo://10.0.0.7:20880/Orders?side=provider"
)

// copied selects the first element that matches a selector, and returns the text that copying puts on the clipboard.
func (b *tab) copied(selector string) string {
	b.t.Helper()
	return eval[string](b, fmt.Sprintf(`(() => {
		document.activeElement.blur();
		getSelection().selectAllChildren(document.querySelector(%q));
		const event = new ClipboardEvent("copy", {clipboardData: new DataTransfer(), cancelable: true});
		return document.dispatchEvent(event) ? getSelection().toString() : event.clipboardData.getData("text/plain");
	})()`, selector))
}

// TestDecodedNames checks that decoding changes only the display, and that it disguises no name.
func TestDecodedNames(t *testing.T) {
	s, c := writer(t)
	path := "/dubbo/" + dubboStored
	s.create(c, "/dubbo", "", path, "1", "/dubbo/100%", "", "/dubbo/a%41%FF", "", "/dubbo/exe%E2%80%AEgpj%0A%C2%A0", "", "/dubbo/%2541", "")
	s.visit("/console/nodes?path=/dubbo")
	s.see("exe%E2%80%AEgpj")
	s.click("Decode names")
	s.see(dubboDecoded)
	labels := eval[string](s.tab, `[...document.querySelectorAll(".rows > ul a")].map(e => e.ariaLabel).join("|")`)
	if want := `%41 (decoded)|100%|a%41%FF|` + dubboDecoded + ` (decoded)|exe\u{202e}gpj\u{a}\u{a0} (decoded)`; labels != want {
		t.Errorf("the names are %s, want %s", labels, want)
	}

	s.click(dubboDecoded + " (decoded)")
	s.see("Stored as " + path)
	if got := s.copied(".node h2"); got != path {
		t.Errorf("the copied path is %q, want %q", got, path)
	}
	s.see("/dubbo/" + dubboDecoded)
	s.click("Edit")
	s.fill("New value", "2")
	s.click("Save over version 0")
	s.see("Undo save")
	if got := value(t, c, path); got != "2" {
		t.Errorf("the value of the stored name is %q", got)
	}

	s.visit("/console/nodes?path=/&decode=1&find=" + url.QueryEscape("7:20880"))
	s.click("Search for the encoded text")
	s.await(fmt.Sprintf(`document.querySelector(".results a")?.innerText.includes(%q)`, "dubbo/"+dubboDecoded))

	s.visit("/console/changes?path=/dubbo&decode=1")
	s.await(`document.querySelector("main [role=status]")?.innerText === "live"`)
	if _, err := c.Set(t.Context(), path, []byte("3"), -1); err != nil {
		t.Fatal(err)
	}
	s.click("/dubbo/" + dubboDecoded)
	s.see("Stored as " + path)
}

// TestResultsUseTheWideColumn checks that search results are wider than the form, and that a long path wraps only between its names.
func TestResultsUseTheWideColumn(t *testing.T) {
	s := open(t, servertest.Options{})
	c := s.connect()
	path := ""
	for range 12 {
		path += "/" + strings.Repeat("name-", 4)
		s.create(c, path, "")
	}
	do(s.tab, "set the size", chromedp.EmulateViewport(1360, 800))
	s.visit("/console/nodes?find=name")
	s.see("12 found")
	s.await(`document.querySelector(".results").offsetWidth > 1.5 * document.querySelector("form.find").offsetWidth`)
	s.await(`[...document.querySelectorAll(".results bdi")].every(name => name.getClientRects().length === 1)`)
}

func TestSpacesInNamesAreVisible(t *testing.T) {
	s := open(t, servertest.Options{})
	s.create(s.connect(), "/a b", "", "/a  b", "", "/a b ", "")
	s.visit("/console/nodes?path=" + url.QueryEscape("/a b "))
	s.seeIn(".node h2", `/a b\u{20}`)
	s.seeIn(".branches", `a\u{20}\u{20}b`)
	if got := s.copied(".node h2"); got != "/a b " {
		t.Errorf("the copied path is %q", got)
	}
}
