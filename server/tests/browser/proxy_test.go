//go:build browser

package browser

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/server/servertest"
)

// startNginx runs the manual's configuration in front of the members, and returns its address.
func startNginx(t *testing.T, program string, e *servertest.Ensemble) string {
	t.Helper()
	page, err := os.ReadFile("../../../cmd/troupe/manual/networks.md")
	blocks := regexp.MustCompile("(?s)```nginx\n(.*?)```").FindAllStringSubmatch(string(page), -1)
	if err != nil || len(blocks) != 1 {
		t.Fatalf("the manual has %d nginx blocks, want 1: %v", len(blocks), err)
	}
	dir := t.TempDir()
	files := e.Members[0].Dir()
	address := fmt.Sprint("127.0.0.1:", servertest.FreePorts(t, 1)[0])
	block := strings.NewReplacer(
		"zk1:8080", e.Members[0].AdminAddress(), "zk2:8080", e.Members[1].AdminAddress(), "zk3:8080", e.Members[2].AdminAddress(),
		"zk.example.com:443", address, "/etc/nginx/zk.pem", files+"/member.pem", "/etc/nginx/zk.key", files+"/member.pem", "/etc/nginx", files,
	).Replace(blocks[0][1])
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		block += fmt.Sprintf("%s_temp_path %s;\n", kind, filepath.Join(dir, kind))
	}
	text := fmt.Sprintf("daemon off; master_process off; pid %s/pid; error_log stderr; events {}\nhttp {\naccess_log off;\n%s}\n", dir, block)
	file := filepath.Join(dir, "nginx.conf")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	nginx := exec.Command(program, "-e", "stderr", "-p", dir, "-c", file)
	nginx.Stderr = t.Output()
	if err := nginx.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = nginx.Process.Signal(syscall.SIGTERM)
		_ = nginx.Wait()
	})
	servertest.Await(t, "nginx listens", func() error {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
	return address
}

// TestConsoleBehindNginx uses the console and the commands below a prefix, with the configuration in the manual.
func TestConsoleBehindNginx(t *testing.T) {
	program, err := exec.LookPath("nginx")
	if err != nil {
		program, err = exec.LookPath("/usr/sbin/nginx")
	}
	if err != nil {
		t.Skip("nginx is not installed: apt-get install nginx")
	}
	s := open(t, servertest.Options{Voters: 3, Profile: servertest.Production})
	if _, err := s.Run("cert", "renew", "--dir", filepath.Dir(s.AdminDir()), "--alias", "zk.example.com,127.0.0.1"); err != nil {
		t.Fatal(err)
	}
	s.StopAll()
	s.StartAll()
	s.base = "https://" + startNginx(t, program, s.Ensemble) + "/zk"
	c := s.connect()
	s.create(c, "/app", "", "/app/limits", "rate 400")
	env := servertest.Keys(s.Env()...)

	s.visit("")
	s.see("Login required")
	s.fill("User", env["TROUPE_SASL_USER"])
	s.fill("Password", env["TROUPE_SASL_PASSWORD"])
	s.keys("\r")
	s.see("Server 3")
	eval[bool](s.tab, "window.notReloaded = true")
	s.click("Nodes")
	s.await(`location.pathname === "/zk/console/nodes" && window.notReloaded`)
	s.visit("/console/nodes?path=/app/limits")
	s.see("rate 400")
	s.await(`[...document.links].every(link => link.pathname.startsWith("/zk/"))`)
	s.visit("/console/help?topic=console")
	s.await(`document.querySelector("img.picture")?.naturalWidth > 0`)

	s.visit("/console/changes?path=/app")
	s.see("live")
	s.create(c, "/app/changed", "")
	s.see("/app/changed")
	s.visit("/console/trace?path=/app")
	s.click("Start")
	s.see("Tracing all members")
	s.create(c, "/app/traced", "")
	s.see("/app/traced")
	s.click("sasl:" + env["TROUPE_SASL_USER"] + " · log out")
	s.see("Login required")

	backup := filepath.Join(t.TempDir(), "saved.backup")
	for _, args := range [][]string{
		{"status", "--json"}, {"trace", "--for", "1s"}, {"backup", "save", backup}, {"backup", "restore", "--dry-run", backup},
	} {
		out, err := s.Run(append(args, "--admin", s.base)...)
		if err != nil && !strings.Contains(out, `"verdict"`) { // the status may have findings
			t.Error(err)
		}
	}
}

// TestPrefixWithoutSlashAndStalledStreams uses a proxy that does not redirect /zk to /zk/, and that never passes on a stream.
func TestPrefixWithoutSlashAndStalledStreams(t *testing.T) {
	s := open(t, servertest.Options{})
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.Members[0].AdminAddress()})
	forward.ModifyResponse = func(r *http.Response) error {
		if r.Header.Get("Content-Type") == "application/x-ndjson" {
			<-r.Request.Context().Done()
		}
		return nil
	}
	proxy := httptest.NewServer(http.StripPrefix("/zk", forward))
	defer proxy.Close()
	defer proxy.CloseClientConnections()
	s.base = proxy.URL + "/zk"
	eval[bool](s.tab, fmt.Sprintf("(location.href = %q, true)", s.base))
	servertest.Await(t, "the page has moved below the prefix", func() error {
		_, err := chromedp.Run(s.ctx, chromedp.Evaluate[string](`document.querySelector('nav a[href="/zk/console/nodes"]').href`))
		return err
	})
	// Only the page's timer for a stall is this long.
	eval[bool](s.tab, `(real => (window.setTimeout = (f, ms) => real(f, ms === 15000 ? 1 : ms), true))(setTimeout)`)
	s.click("Changes")
	s.see("The stream has stalled")
	s.click("Trace")
	s.await(`!document.body.innerText.includes("stalled")`)
	s.click("Start")
	s.see("The stream has stalled")
	s.fill("Go to a path or search for a name", "name")
	s.keys("\r")
	s.see("The operation may still be running")
}

// TestLoginPageNamesAnotherMember logs in through a proxy that then sends the requests of the open page to another member.
func TestLoginPageNamesAnotherMember(t *testing.T) {
	digest, err := auth.NewDigest("", "")
	if err != nil {
		t.Fatal(err)
	}
	s := open(t, servertest.Options{Voters: 2, Keys: map[string]string{"admin.viewers": "digest:" + digest.ID("vera:secret")}})
	var member atomic.Int32
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.Members[member.Load()].AdminAddress()}).ServeHTTP(w, r)
	}))
	defer proxy.Close()
	s.base = proxy.URL
	s.visit("/")
	logIn := func() {
		s.fill("User", "vera")
		s.fill("Password", "secret")
		s.keys("\r")
		s.await(`!document.querySelector("input[type=password]") && document.body.innerText.includes("in sync")`)
	}
	logIn()
	member.Store(1)
	s.see("If you have to log in again and again, make your proxy keep each browser on one member")
	logIn()
}
