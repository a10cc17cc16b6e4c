//go:build full

package client_test

import (
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/server/client"
)

// Package tlsconfig verifies certificates itself, so its errors differ from those of crypto/tls.
func TestTrustStoreRejectsTheCertificateOfAnotherHost(t *testing.T) {
	t.Parallel()
	ca := certtest.New(t, "ca")
	files, err := tlsconfig.New(tlsconfig.Options{Trust: tlsconfig.Store{Path: ca.Trust()}})
	if err != nil {
		t.Fatal(err)
	}
	peer := httptest.NewUnstartedServer(nil) // only its TLS handshake is used
	peer.TLS = &tls.Config{Certificates: []tls.Certificate{ca.TLS(certtest.Named("server", "b.example"))}}
	peer.Config.ErrorLog = log.New(io.Discard, "", 0)
	peer.StartTLS()
	defer peer.Close()
	for _, wait := range []bool{false, true} {
		_, err := client.Dial(t.Context(), peer.Listener.Addr().String(), client.Options{TLS: files.Client, Wait: wait})
		if !errors.Is(err, client.ErrCertificate) || !errors.Is(err, client.ErrNoServer) || !strings.Contains(err.Error(), "b.example") {
			t.Errorf("with Wait %v: %v, want a rejected certificate of b.example", wait, err)
		}
	}
}
