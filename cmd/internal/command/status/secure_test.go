//go:build full

package status

import (
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/revocation"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

func TestOnlyTroupesAnswerShowsThatServersRun(t *testing.T) {
	for text, code := range map[string]int{
		"this port accepts only HTTPS": http.StatusBadRequest, "Bad Gateway": http.StatusBadGateway, "no such page": http.StatusNotFound,
	} {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if code == http.StatusBadRequest {
				errcode.HTTPSOnly.SetHeader(w)
			}
			http.Error(w, text, code)
		}))
		r := cmdtest.Run(t, New(), "--admin", s.URL)
		s.Close()
		if strings.Contains(r.Stderr, "Servers are running") != (code == http.StatusBadRequest) {
			t.Errorf("for %q: %v", text, r)
		}
	}
}

func TestAdviceForASecureServer(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(l.Addr().String())
	defer func(before string) { serviceConfig = before }(serviceConfig)
	serviceConfig = filepath.Join(t.TempDir(), "zoo.cfg")
	text := "join.address=127.0.0.1:2888:3888\nssl.quorum.trustStore.location=./member-ca.pem\nsecureClientPort=" + port
	if err := os.WriteFile(serviceConfig, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	unnamed := &command{Flags: &operate.Flags{}, port: adminport.Options{AnyEnsemble: true}}
	named, refused := &command{Flags: &operate.Flags{}}, errors.New("connection refused")
	if advice := unnamed.secureAdvice(t.Context(), refused); !strings.Contains(advice, "--server "+l.Addr().String()) ||
		!strings.Contains(advice, filepath.Join(filepath.Dir(serviceConfig), "member-ca.pem")) {
		t.Errorf("on a member's host: %q", advice)
	}
	if advice := named.secureAdvice(t.Context(), refused); advice != "" {
		t.Errorf("for another server: %q", advice)
	}
	if advice := named.secureAdvice(t.Context(), client.ErrCertificate); !strings.Contains(advice, "admin/env") {
		t.Errorf("for a server with an unknown CA: %q", advice)
	}
	if advice := named.secureAdvice(t.Context(), errors.Join(refused, revocation.ErrRevoked)); !strings.Contains(advice, "member.pem") {
		t.Errorf("for a server with a revoked certificate: %q", advice)
	}
	text += "\nsecureClientPort=0\nadmin.forceHttps=true\nadmin.serverAddress=0.0.0.0\nadmin.serverPort=" + port
	if err := os.WriteFile(serviceConfig, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if advice := unnamed.secureAdvice(t.Context(), refused); !strings.Contains(advice, "--admin https://"+l.Addr().String()) {
		t.Errorf("on the host of a waiting member: %q", advice)
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	if flags := serviceFlags(t.Context()); flags != "" {
		t.Errorf("for a stopped service: %q", flags)
	}
}
