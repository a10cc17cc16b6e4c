//go:build browser

package browser

import (
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestWritingTakesAClick checks that the console is read-only until the user enables writing, which applies to one tab only.
func TestWritingTakesAClick(t *testing.T) {
	s := open(t, servertest.Options{Keys: map[string]string{"console.name": "<b>orders</b>", "console.write": "true"}})
	s.visit("/")
	s.see("<b>orders</b>")
	s.click("Read-only")
	s.click("Enable writes to <b>orders</b>")
	s.see("Writes enabled")
	s.visit("/console/nodes")
	s.see("Writes enabled")
	other := s.newTab()
	other.visit("/")
	other.see("Read-only")
}

// TestWrongPassword checks that the console opens with its login form and no error. A user who logs in with a wrong password sees an
// error, and can then log in and out.
func TestWrongPassword(t *testing.T) {
	digest, err := auth.NewDigest("", "")
	if err != nil {
		t.Fatal(err)
	}
	s := open(t, servertest.Options{Keys: map[string]string{"admin.viewers": "digest:" + digest.ID("vera:secret")}})
	s.visit("/")
	s.see("Login required")
	s.await(`document.querySelector("[role=alert]") === null`)
	s.await(loginFieldsAligned)
	s.fill("User", "vera")
	s.fill("Password", "wrong")
	s.keys("\r")
	s.see("Not authenticated")
	s.fill("Password", "secret")
	s.keys("\r")
	s.click("digest:vera · log out")
	s.see("Login required")
}

// The dialog must open again even if the browser has not yet sent the close event of the previous one.
func TestLoginDialogOpensAgain(t *testing.T) {
	s := open(t, servertest.Options{})
	s.visit("/")
	s.click("anonymous · log in")
	s.await(`document.querySelector("dialog[open]") !== null`)
	eval[bool](s.tab, `(document.querySelector("dialog[open] button[type=button]").click(),
		queueMicrotask(() => document.querySelector("button.user").click()), true)`)
	s.fill("User", "vera")
	s.await(`document.querySelector("dialog[open] input").value === "vera"`)
}

const loginFieldsAligned = `(([user, password]) => Boolean(user?.width) && user.left === password.left && user.right === password.right)(
	[...document.querySelectorAll("input[name=user], input[name=password]")].map(e => e.getBoundingClientRect()))`

// TestSuperuserOnALaptop checks that the fullest header has one row, and that pages name the superuser's identity.
func TestSuperuserOnALaptop(t *testing.T) {
	digest, err := auth.NewDigest("", "")
	if err != nil {
		t.Fatal(err)
	}
	const name = "zk1.example.com:2281"
	s := open(t, servertest.Options{Keys: map[string]string{
		"console.name": name, "console.write": "true", "DigestAuthenticationProvider.superDigest": digest.ID("admin:secret"),
	}})
	if err := s.connect().AddAuth(t.Context(), "digest", []byte("admin:secret")); err != nil {
		t.Fatal(err)
	}
	do(s.tab, "set the size", chromedp.EmulateViewport(1280, 720))
	s.visit("/console/clients")
	s.click("anonymous · log in")
	s.await(loginFieldsAligned)
	s.fill("User", "admin")
	s.fill("Password", "secret")
	s.keys("\r")
	s.see("digest:admin · log out")
	s.click("Read-only")
	s.click("Enable writes to " + name)
	s.see("Writes enabled")
	s.seeIn("main", "digest:admin (superuser)")
	s.await(`document.querySelector(".top").offsetHeight < 60 && document.querySelector(".top .name").offsetHeight < 20 &&
		document.documentElement.scrollWidth <= innerWidth`)
}
