//go:build browser

package browser

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestHelpFindsWords checks that a search shows each match in context and links to it, and that links between pages work.
func TestHelpFindsWords(t *testing.T) {
	var dot bytes.Buffer
	if err := png.Encode(&dot, image.NewGray(image.Rect(0, 0, 3, 1))); err != nil {
		t.Fatal(err)
	}
	pages := fstest.MapFS{
		"dot.png":            {Data: dot.Bytes()},
		"getting-started.md": {Data: []byte("# Getting started\n\nSee [the herd](words.md#the-herd).\n\n![A dot](dot.png)\n")},
		"words.md": {Data: []byte("# Words\n\nFirst.\n\n## The herd\n\n" +
			"Many <img src=x onerror=alert(1)> clients come `back` at once.\n")},
	}
	s := open(t, servertest.Options{
		Keys: map[string]string{"ssl.keyStore.password": "hush-hush"}, Change: func(_ *servertest.Member, o *server.Options) { o.Manual = pages },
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

// openManual opens a console whose manual consists of the given pages, by topic.
func openManual(t *testing.T, pages map[string]string) *site {
	t.Helper()
	files := fstest.MapFS{}
	for topic, text := range pages {
		files[topic+".md"] = &fstest.MapFile{Data: []byte(text)}
	}
	return open(t, servertest.Options{Change: func(_ *servertest.Member, o *server.Options) { o.Manual = files }})
}

// seePage waits until the help page with the given title is open and marked in the navigation.
func (b *tab) seePage(title string) {
	b.t.Helper()
	b.await(fmt.Sprintf(`["article h1", ".help nav [aria-current]"].every(one => document.querySelector(one)?.innerText === %q)`, title))
}

// TestHelpTopics checks the default page, aliases in links and bookmarks, and titles that contain a colon.
func TestHelpTopics(t *testing.T) {
	s := openManual(t, map[string]string{
		"configuration":   "# Configuration reference: TLS\n\n<!-- aliases: settings getting-started -->\n\nCiphers.\n",
		"custom-actors":   "# Custom actors\n\n<!-- aliases: stages other -->\n\n## Hooks\n",
		"getting-started": "# Getting started\n\nSee [the hooks](stages.md#hooks).\n",
	})
	s.visit("/console/help")
	s.seePage("Getting started")
	s.click("the hooks")
	s.seePage("Custom actors")
	s.click("Configuration reference: TLS")
	s.seePage("Configuration reference: TLS")
	s.fill("Search the manual", "ciphers")
	s.await(`document.querySelector("article p .dim")?.innerText === "Configuration reference: TLS"`)
	s.visit("/console/help?topic=other")
	s.seePage("Custom actors")
	if text := eval[string](s.tab, "document.body.innerText"); strings.Contains(text, "aliases") {
		t.Errorf("the page shows the alias comment:\n%s", text)
	}
	s.visit("/console/help?topic=settings")
	s.seePage("Settings")
	s.visit("/console/help?topic=stage")
	s.see("The manual has no page named “stage”.")
	s.visit("/console/changes")
	s.click("About custom stages")
	s.await(`location.search === "?topic=custom-actors"`)
	s.seePage("Custom actors")
}

// TestHelpAliasOfSection checks that an alias scrolls to its section, even from a bookmark whose anchor does not exist.
func TestHelpAliasOfSection(t *testing.T) {
	filler := strings.Repeat("Text.\n\n", 200)
	s := openManual(t, map[string]string{"client": "# Client\n\n" + filler + "## Locks\n<!-- aliases: mutex -->\n\n" + filler})
	for _, query := range []string{"topic=mutex", "topic=mutex&at=missing"} {
		s.visit("/console/help?" + query)
		s.seePage("Client")
		s.await(`Math.abs(document.getElementById("locks").getBoundingClientRect().top) < innerHeight / 2`)
	}
}

// TestHelpMarkdown checks backslash escapes in a page, the navigation and search results, and the start number of an ordered list.
func TestHelpMarkdown(t *testing.T) {
	s := openManual(t, map[string]string{"keys": `# Keys

## Family ssl.\*

Set server.\<id\> to a \*wildcard\*, not to ` + "`a\\*b`" + `.

| Key | Values |
|---|---|
| x.\* | on\|off |

3. Third
4. Fourth
`})
	s.visit("/console/help")
	s.seePage("Settings") // the default if there is no getting-started page
	s.click("Keys")
	const sentence = `Set server.<id> to a *wildcard*, not to a\*b.`
	s.see(sentence)
	s.see("x.*\ton|off")
	s.await(`document.querySelector("article ol").start === 3`)
	s.await(`["article h2", ".help nav ul ul a"].every(one => document.querySelector(one).innerText === "Family ssl.*")`)
	s.fill("Search the manual", "server.<id> *wildcard*")
	s.see("1 section, ")
	s.see(sentence + " Key Values x.* on|off Third Fourth")
}

// TestHelpFollowsTheIndex checks the groups and the order of the navigation, and a link to a topic that contains a dot.
func TestHelpFollowsTheIndex(t *testing.T) {
	s := openManual(t, map[string]string{
		"README":          "# Manual\n\n## Start\n\n- [Begin](getting-started.md): first steps\n\n## Operate\n\n- [Z](z-0.1.md)\n- [A](a.md)\n",
		"a":               "# Alerts\n",
		"getting-started": "# Getting started\n\nSee [the steps](z-0.1.md).\n",
		"z-0.1":           "# Upgrades\n",
	})
	s.visit("/console/help")
	s.await(`[...document.querySelectorAll(".help nav h2, .help nav a")].map(one => one.textContent).join() ===
		"Manual,Start,Getting started,Operate,Upgrades,Alerts,Settings"`)
	s.click("the steps")
	s.seePage("Upgrades")
}
