//go:build browser

package browser

import (
	"bytes"
	"compress/gzip"
	"io"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// writer opens a console with writing enabled.
func writer(t *testing.T) (*site, *client.Client) {
	t.Helper()
	s := open(t, servertest.Options{Keys: map[string]string{"console.write": "true", "console.name": "test"}})
	s.mayWrite()
	return s, s.connect()
}

func (b *tab) mayWrite() {
	b.t.Helper()
	b.visit("/")
	b.click("Read-only")
	b.click("Enable writes to test")
	b.see("Writes enabled")
}

// value returns a node's data.
func value(t *testing.T, c *client.Client, path string) string {
	t.Helper()
	data, _, err := c.Get(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// TestValueIsText checks that values are displayed as text and never executed, and that invisible and bidirectional control characters
// are escaped.
func TestValueIsText(t *testing.T) {
	s := open(t, servertest.Options{})
	c := s.connect()
	const markup = `<script>window.ran = 1</script><img src=x onerror="window.ran = 1"><a href="javascript:window.ran = 1">x</a>`
	s.create(c, "/text", markup+" \x1b[31m \u202egnp.exe",
		"/json", `{"a": "`+"</pre><svg onload='window.ran = 1'>"+`", "n": 12345678901234567890}`,
		"/not", "{not json}", "/xml", "<a onclick='window.ran = 1'><script>window.ran = 1</script></a>")
	s.visit("/console/nodes?path=/text")
	s.see(markup + ` \u{1b}[31m \u{202e}gnp.exe`)
	s.visit("/console/nodes?path=/json")
	s.see("</pre><svg onload='window.ran = 1'>")
	s.see(`"n": 12345678901234567890`)
	s.visit("/console/nodes?path=/not")
	s.see("{not json}")
	if form := eval[string](s.tab, `document.querySelector("#form").value`); form != "text" {
		t.Errorf("invalid JSON is shown as %s", form)
	}
	s.visit("/console/nodes?path=/xml")
	s.see("<a onclick='window.ran = 1'>")
	if eval[bool](s.tab, `"ran" in window || !!document.querySelector("pre script, pre svg, pre img, pre a")`) {
		t.Error("a value was interpreted as HTML")
	}
}

// TestBytesStay checks that editing a binary value preserves all other bytes, and that a compressed value stays compressed.
func TestBytesStay(t *testing.T) {
	s, c := writer(t)
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = io.WriteString(w, "{\"a\": 1}")
	_ = w.Close()
	s.create(c, "/binary", "\x00\xff\r\n\xfe\x01", "/packed", packed.String(), "/ends", "one\r\ntwo\nthree\r\n")

	s.visit("/console/nodes?path=/binary")
	s.click("Edit")
	s.focus("New value in hexadecimal")
	s.keys(kb.End + kb.Backspace + kb.Backspace + "7f")
	s.click("Save over version 0")
	s.see("version 1")
	if got := value(t, c, "/binary"); got != "\x00\xff\r\n\xfe\x7f" {
		t.Errorf("the value is %q", got)
	}

	s.visit("/console/nodes?path=/packed")
	s.click("Edit")
	s.fill("New value", `{"a": 2}`)
	s.click("Save over version 0")
	s.see("version 1")
	r, err := gzip.NewReader(bytes.NewReader([]byte(value(t, c, "/packed"))))
	if err != nil {
		t.Fatal(err)
	}
	if text, err := io.ReadAll(r); string(text) != `{"a": 2}` || err != nil {
		t.Errorf("the decompressed value is %q, error %v", text, err)
	}

	s.visit("/console/nodes?path=/ends")
	s.click("Edit")
	s.focus("New value")
	s.keys(kb.End + "X")
	s.click("Save over version 0")
	s.see("version 1")
	if got := value(t, c, "/ends"); got != "one\r\ntwo\nthree\r\nX" && got != "oneX\r\ntwo\nthree\r\n" {
		t.Errorf("the value is %q", got)
	}
}

// TestHiddenPageLetsGo checks that a hidden page releases its long-poll connection, because a browser allows only six per server.
func TestHiddenPageLetsGo(t *testing.T) {
	s := open(t, servertest.Options{})
	s.create(s.connect(), "/app", "1")
	s.visit("/console/nodes")
	s.see("app")
	eval[bool](s.tab, `(real => {
		window.fetch = (address, options) => !String(address).includes("/node/wait?path=%2Fapp") ? real(address, options) :
			new Promise((_, fail) => {
				window.waits = true;
				options.signal.addEventListener("abort", () => { window.waits = false; fail(options.signal.reason); });
			});
		return true;
	})(fetch)`)
	s.click("app")
	s.await("window.waits")
	eval[bool](s.tab, `(Object.defineProperty(document, "hidden", {value: true, configurable: true}),
		document.dispatchEvent(new Event("visibilitychange")))`)
	s.await("window.waits === false")
	eval[bool](s.tab, `(delete document.hidden, document.dispatchEvent(new Event("visibilitychange")))`)
	s.await("window.waits")
}
