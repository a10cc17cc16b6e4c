package command

import (
	"archive/tar"
	"compress/gzip"
	"crypto/sha1" //nolint:gosec // of ZooKeeper's digests
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
	"github.com/troupekeeper/troupe/server/servertest"
)

// secrets generates unique passwords and detects them in output.
type secrets struct {
	t     *testing.T
	given map[string]string // password → where it was used
}

func (s *secrets) new(where string) string {
	password := fmt.Sprintf("hunter%dpass", len(s.given))
	s.given[password] = where
	return password
}

// digest returns user:hash in ZooKeeper's digest format. The hash is unsalted, so it counts as a secret too.
func (s *secrets) digest(user, where string) string {
	sum := sha1.Sum([]byte(user + ":" + s.new(where))) //nolint:gosec // ZooKeeper's digest scheme uses SHA-1
	hash := base64.StdEncoding.EncodeToString(sum[:])
	s.given[hash] = "the hash of " + where
	return user + ":" + hash
}

// find fails the test for each password in text, whether literal or encoded in base64 or hexadecimal, as logged bytes are.
func (s *secrets) find(text, where string) {
	s.t.Helper()
	for password, used := range s.given {
		forms := []string{password, hex.EncodeToString([]byte(password))}
		for skip := range 3 { // the base64 encoding depends on the offset modulo 3
			coded := base64.StdEncoding.EncodeToString([]byte(strings.Repeat("x", skip) + password))
			forms = append(forms, coded[4:len(coded)-4])
		}
		for _, form := range forms {
			if at := strings.Index(text, form); at >= 0 {
				s.t.Errorf("%s tells the password of %s: …%s…", where, used, text[max(at-200, 0):min(at+100, len(text))])
				break
			}
		}
	}
}

// TestNoSecretIsTold configures a password in every setting that accepts one, and checks that no output reveals any of them.
func TestNoSecretIsTold(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	s := &secrets{t: t, given: map[string]string{}}
	dir := t.TempDir()
	authority := certtest.New(t, "authority")
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	jaas := write("jaas.conf", fmt.Sprintf("Server {\n org.apache.zookeeper.server.auth.DigestLoginModule required\n"+
		" user_super=%q\n user_bob=%q;\n};\n", s.new("JAAS' super"), s.new("JAAS' bob")))
	p, m := prepareServe(t, nil,
		"log.level=trace", "stages=audit,feed",
		"DigestAuthenticationProvider.superDigest="+s.digest("super", "superDigest"),
		"admin.viewers=ip:127.0.0.1,digest:"+s.digest("vera", "admin.viewers"),
		"admin.admins=ip:127.0.0.1,digest:"+s.digest("ada", "admin.admins"),
		"secureClientPort=0", "secureClientPortAddress=127.0.0.1", "ssl.clientAuth=WANT",
		"ssl.keyStore.location="+authority.Store(certtest.Named("server", "127.0.0.1")), "ssl.trustStore.location="+authority.Trust(),
		"ssl.keyStore.password="+s.new("ssl.keyStore"), "ssl.trustStore.password="+s.new("ssl.trustStore"),
		"ssl.quorum.keyStore.password="+s.new("ssl.quorum.keyStore"), "ssl.quorum.trustStore.password="+s.new("ssl.quorum.trustStore"),
		"metricsProvider.ssl.keyStore.password="+s.new("metricsProvider"), "ssl.keyStore.passwordPath="+write("keypass", s.new("passwordPath")),
		"SASLAuthenticationProvider.superPassword="+s.new("superPassword"), "java.security.auth.login.config="+jaas,
		"authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
		"my.token="+s.new("an unknown key"),
	)
	m.EditConfig(func(text string) string { return text + "# the old password: " + s.new("a comment") + "\n" })
	p.Env(
		"SERVER_JVMFLAGS=-Xmx1g -Djavax.net.ssl.keyStorePassword="+s.new("a -D option")+
			" -Dzookeeper.ssl.quorum.keyStore.password="+s.new("another one"),
		"ZOO_CFG_EXTRA=some.secret="+s.new("ZOO_CFG_EXTRA"), "TROUPE_SSL_TRUST_STORE_PASSWORD="+s.new("a variable"),
		"ZOO_SERVER_PASSWORDS="+s.new("an image's variable"), "TROUPE_AUTH=digest:me:"+s.new("the shell's variable"))
	p.Start()
	m.Connect()
	sendSecrets(t, s, m.Address())
	runAllCommands(t, s, m)
	checkBundle(t, s, m.AdminAddress())
	p.Signal(syscall.SIGQUIT)
	log := terminate(t, p)
	if !strings.Contains(log, "commands at http://"+m.AdminAddress()) {
		t.Fatalf("the output is not the server's log: %s", log)
	}
	s.find(log, "the log")
}

// checkBundle creates a support bundle and searches each of its files for secrets.
func checkBundle(t *testing.T, s *secrets, admin string) {
	t.Helper()
	name := filepath.Join(t.TempDir(), "bundle.tar.gz")
	if r := cmdtest.Self(t, "status", "--admin", admin, "--bundle", name).Run(); r.Code != 0 {
		t.Fatalf("status --bundle: %v", r)
	}
	f, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	zip, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	found := map[string]int{}
	for files := tar.NewReader(zip); ; {
		h, err := files.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(files)
		if err != nil {
			t.Fatal(err)
		}
		s.find(string(text), h.Name)
		found[filepath.Base(h.Name)] = len(text)
	}
	for _, file := range []string{
		"CONTENTS.txt", "status.json", "version.txt", "settings.txt", "zoo.cfg", "membership.txt", "log.txt", "metrics.txt", "goroutines.txt",
		"heap.pprof", "cpu.pprof",
	} {
		if found[file] == 0 {
			t.Errorf("the bundle has no %s, only %v", file, found)
		}
	}
}

// sendSecrets sends a password in every packet type that can carry one, to a server with the most verbose logging.
func sendSecrets(t *testing.T, s *secrets, address string) {
	t.Helper()
	for _, auth := range [][2]string{
		{"digest", "ann:" + s.new("addauth")}, {"digest", s.new("addauth without a user")}, {"nosuch", s.new("an unknown scheme")},
		{"sasl", s.new("addauth sasl")}, {"ip", s.new("addauth ip")}, {"ann:" + s.new("addauth without a scheme"), ""},
	} {
		c, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		b := slices.Concat(
			jutetest.Frame(new(jutetest.NewSessionRequest(0)).Append(nil)),
			jutetest.Auth(auth[0], auth[1]),
			jutetest.Request(1, messages.OpSASL, jute.AppendBuffer(nil, []byte(`username="ann",`+s.new("a SASL token")))),
			jutetest.Request(2, messages.OpCode(4711), []byte(s.new("an unknown operation"))),
		)
		if _, err := c.Write(b); err != nil {
			t.Fatal(err)
		}
		_ = c.(*net.TCPConn).CloseWrite()
		_, _ = io.Copy(io.Discard, c)
		_ = c.Close()
	}
}

// runAllCommands runs every admin command and four-letter word, with valid, wrong and malformed credentials.
func runAllCommands(t *testing.T, s *secrets, m *servertest.Member) {
	t.Helper()
	get := func(path, authorization string) string {
		r := m.HTTP(http.MethodGet, path, "", "Authorization", authorization)
		s.find(r.Body+fmt.Sprint(r.Header), path)
		return r.Body
	}
	basic := func(text string) string { return "Basic " + base64.StdEncoding.EncodeToString([]byte(text)) }
	links := regexp.MustCompile(`href="([^"]+)"`).FindAllStringSubmatch(get("/commands", ""), -1)
	if len(links) < 20 {
		t.Fatalf("only %d commands", len(links))
	}
	for _, link := range links {
		get(link[1], "digest ann:"+s.new("Authorization: digest"))
	}
	for _, credentials := range []string{
		basic("ann:" + s.new("Basic")), "Bearer " + s.new("Bearer"), s.new("Authorization alone"), basic(s.new("half of Basic")),
	} {
		for _, path := range []string{"/commands/snapshot", "/metrics", "/healthz", "/nosuch", "/commands/nosuch?password=" + s.new("a query")} {
			get(path, credentials)
		}
	}
	for _, word := range strings.Fields("conf cons dump envi mntr srvr stat wchc wchp wchs") {
		s.find(m.Word(word), word)
	}
}
