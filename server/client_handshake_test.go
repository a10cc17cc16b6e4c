package server

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/engine"
)

// For each kind of handshake failure, the log names the setting to check.
func TestHandshakeWordsNameARemedy(t *testing.T) {
	for key, err := range map[string]error{
		"client.portUnification":                  engine.ErrNoTLS,
		"netty.server.outstandingHandshake.limit": engine.ErrHandshakes,
		"ssl.clientAuth":                          errors.New("tls: client didn't provide a certificate"),
		"ssl.trustStore.location":                 &tls.CertificateVerificationError{Err: x509.UnknownAuthorityError{}},
		"ssl.keyStore.location":                   &net.OpError{Op: "remote error", Err: errors.New("tls: bad certificate")},
		"ssl.enabledProtocols":                    errors.New("tls: client offered only unsupported versions: [302 301]"),
		"ssl.ciphersuites":                        errors.New("tls: no cipher suite supported by both client and server"),
		"ssl.keyStore.location;":                  fmt.Errorf("read: %w", io.EOF),
	} {
		key = strings.TrimSuffix(key, ";")
		reason, text := describeHandshakeError(err)
		if reason == "other" || !strings.Contains(text, key) {
			t.Errorf("%v: %s, without %s", err, text, key)
		}
	}
	if reason, text := describeHandshakeError(errors.New("x")); reason != "other" || text != "x" {
		t.Errorf("%s: %s", reason, text)
	}
}
