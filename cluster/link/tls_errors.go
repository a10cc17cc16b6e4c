package link

import (
	"crypto/tls"
	"errors"
	"fmt"
	"strings"
)

// Error messages for the most common misconfiguration: only one side uses TLS.
const (
	noTLSThere = "the other side does not use TLS, but this server requires it: sslQuorum must be the same on all servers"
	noTLSHere  = "the other side uses TLS, but this server does not: sslQuorum must be the same on all servers"
)

// errNotAccepted means that the other side has sent a TLS alert.
var errNotAccepted = errors.New("the other side does not accept this server")

// tlsWords adds the likely cause to an error from package tls.
func tlsWords(err error) error {
	var record tls.RecordHeaderError
	switch {
	case err == nil:
	case errors.As(err, &record):
		return fmt.Errorf("%s (%w)", noTLSThere, err)
	case strings.Contains(err.Error(), "remote error: tls:"):
		advice := "see its log for the reason"
		if strings.Contains(err.Error(), "certificate") {
			advice = "check that its truststore has the CA of this server's certificate, and " + advice
		}
		return fmt.Errorf("%w: %w; %s", errNotAccepted, err, advice)
	}
	return err
}

// speaksTLS reports whether the first bytes of a stream are a TLS handshake record or alert record.
func speaksTLS(b []byte) bool {
	return len(b) >= 2 && (b[0] == recordAlert || b[0] == recordHandshake) && b[1] == 3
}

const (
	recordAlert     = 21
	recordHandshake = 22
)

// notEncrypted is the TLS alert that is sent to a peer that does not use TLS, to show that this server requires TLS.
var notEncrypted = []byte{recordAlert, 3, 1, 0, 2, 2, 70} // level "fatal", description "protocol version"
