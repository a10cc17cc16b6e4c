//go:build browser

package browser

import (
	"bytes"
	"image"
	"image/png"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/troupekeeper/troupe/server"
)

// TestHelpFindsWords checks that a search shows each match in context and links to it, and that links between pages work.
func TestHelpFindsWords(t *testing.T) {
	var dot bytes.Buffer
	if err := png.Encode(&dot, image.NewGray(image.Rect(0, 0, 3, 1))); err != nil {
		t.Fatal(err)
	}
	pages := fstest.MapFS{
		"dot.png":      {Data: dot.Bytes()},
		"operating.md": {Data: []byte("# Operating: servers\n\nSee [the herd](words.md#the-herd).\n\n![A dot](dot.png)\n")},
		"words.md":     {Data: []byte("# Words\n\nFirst.\n\n## The herd\n\nMany <img src=x onerror=alert(1)> clients come `back` at once.\n")},
	}
	s := open(t, server.EmbedOptions{
		Keys: map[string]string{"ssl.keyStore.password": "hush-hush"}, Change: func(_ int, o *server.Options) { o.Manual = pages },
	})
	s.visit("/console/help")
	s.await(`document.querySelector("article img[alt='A dot']")?.naturalWidth === 3`)
	s.click("the herd")
	s.await(`location.search === "?topic=words&at=the-herd" && document.getElementById("the-herd") !== null`)
	s.fill("Search the manual", "clients come")
	s.see("1 section, ")
	s.await(`document.querySelector("mark").innerText === "clients"`)
	s.click("The herd")
	s.await(`document.querySelector("article img") === null && document.querySelector("article").innerText.includes("come back at once")`)
	s.fill("Search the manual", "ssl.keyStore.password")
	s.see("ssl.keyStore.password")
	if text := eval[string](s.tab, "document.body.innerText"); strings.Contains(text, "hush-hush") {
		t.Errorf("the page shows a password:\n%s", text)
	}
}
