//go:build browser

package browser

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/troupekeeper/troupe/actors/actortest/testinput"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// pageTimeout is how long a page may take on a busy machine before a test fails.
const pageTimeout = 30 * time.Second

// browser is shared by all tests; it is nil if no browser is installed. allocator starts additional browsers.
var browser, allocator context.Context

func TestMain(m *testing.M) {
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome"} {
		path, err := exec.LookPath(name)
		if err != nil {
			continue
		}
		options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(path), chromedp.NoSandbox, chromedp.DisableGPU,
			chromedp.IgnoreCertErrors,                          // the CAs of troupe init are not installed
			chromedp.Flag("explicitly-allowed-ports", "10080")) // the only port of package freeport that Chromium refuses
		var stop context.CancelFunc
		allocator, stop = chromedp.NewExecAllocator(context.Background(), options...)
		browser, _ = chromedp.NewContext(allocator)
		if _, err := chromedp.Run(browser, chromedp.Evaluate[int]("1")); err != nil { // the browser starts with its first tab
			fmt.Fprintln(os.Stderr, "failed to start Chromium:", err)
			os.Exit(1)
		}
		code := m.Run()
		testinput.Uncached()
		stop()
		os.Exit(code)
	}
	fmt.Fprintln(os.Stderr, "Chromium is not installed: apt-get install chromium")
	os.Exit(1)
}

// site is a server or an ensemble, with a browser tab for its console.
type site struct {
	*servertest.Ensemble
	*tab
	t *testing.T
}

// open starts servers with the given options and opens a browser tab.
func open(t *testing.T, o servertest.Options) *site {
	t.Helper()
	s := &site{Ensemble: servertest.Start(t, o), t: t}
	s.tab = s.tabIn(browser, chromedp.WithNewBrowserContext())
	return s
}

// connect opens a session with the first server.
func (s *site) connect() *client.Client {
	s.t.Helper()
	return s.Members[0].Connect()
}

// create creates nodes with an open ACL, from alternating paths and values.
func (s *site) create(c *client.Client, pathsAndValues ...string) {
	s.t.Helper()
	for i := 0; i < len(pathsAndValues); i += 2 {
		path := pathsAndValues[i]
		if _, err := c.Create(s.t.Context(), path, []byte(pathsAndValues[i+1]), client.Persistent); err != nil {
			s.t.Fatal(err)
		}
	}
}

// tab is one browser tab. Two tabs share nothing but the server.
type tab struct {
	t    *testing.T
	ctx  context.Context //nolint:containedctx // chromedp stores the tab in the context
	base string
}

// newTab opens a second user's tab in a separate browser, because a browser suspends its background tabs.
func (s *site) newTab() *tab { return s.tabIn(allocator) }

func (s *site) tabIn(parent context.Context, o ...chromedp.ContextOption) *tab {
	ctx, stop := chromedp.NewContext(parent, o...)
	s.t.Cleanup(stop)
	// The first run opens the tab, which lives as long as that run's context.
	if _, err := chromedp.Run(ctx, chromedp.Evaluate[int]("1")); err != nil {
		s.t.Fatal(err)
	}
	return &tab{t: s.t, ctx: ctx, base: "http://" + s.Members[0].AdminAddress()}
}

func do[T any](b *tab, what string, a chromedp.Action[T]) T {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, pageTimeout)
	defer cancel()
	v, err := chromedp.Run(ctx, a)
	if err != nil {
		if errors.Is(err, context.DeadlineExceeded) {
			text, _ := chromedp.Run(b.ctx, chromedp.Evaluate[string]("document.body.innerText"))
			err = fmt.Errorf("%w; the page shows:\n%s", err, text)
		}
		b.t.Fatalf("%s: %v", what, err)
	}
	return v
}

// visit opens a console URL, such as "/" or "/console/nodes?path=/app".
func (b *tab) visit(address string) {
	b.t.Helper()
	do(b, "visit "+address, chromedp.Navigate(b.base+address))
}

// see waits until the page shows a text.
func (b *tab) see(text string) {
	b.t.Helper()
	b.await(fmt.Sprintf("document.body.innerText.includes(%s)", strconv.Quote(text)))
}

// await waits until a JavaScript expression is true.
func (b *tab) await(expression string) {
	b.t.Helper()
	do(b, "wait for "+expression, chromedp.Poll[bool](expression, chromedp.WithPollingTimeout(0)))
}

// eval returns the value of a JavaScript expression.
func eval[T any](b *tab, expression string) T {
	b.t.Helper()
	return do(b, expression, chromedp.Evaluate[T](expression))
}

// named finds a button, link or field by its accessible name.
const named = `(name => [...document.querySelectorAll("button, a, input, select, textarea, summary, [role], [tabindex]")].find(e => {
	const names = [e.ariaLabel, e.innerText, e.labels?.[0]?.innerText, e.title];
	return e.checkVisibility() && !e.disabled && names.some(text => text?.trim() === name);
}))(%s)`

// click waits for the element with that name and clicks it. Both happen in one script, because the page may move the focus at any time.
func (b *tab) click(name string) {
	b.t.Helper()
	b.await(fmt.Sprintf("(e => e && (e.focus(), e.click(), true))("+named+")", strconv.Quote(name)))
}

// focus waits for the element with that name and focuses it.
func (b *tab) focus(name string) {
	b.t.Helper()
	b.await(fmt.Sprintf("(e => e && (e.focus(), document.activeElement === e))("+named+")", strconv.Quote(name)))
}

// keys types text, or keys from package kb, into the focused element.
func (b *tab) keys(text string) {
	b.t.Helper()
	do(b, "type "+strconv.Quote(text), chromedp.KeyEvent(text))
}

// fill replaces the contents of a field.
func (b *tab) fill(name, text string) {
	b.t.Helper()
	b.focus(name)
	eval[bool](b, "(document.activeElement.select?.(), true)")
	b.keys(text)
}
