package link

import (
	"crypto/tls"
	"errors"
	"fmt"
	"strings"
)

// The words for the commonest mistakes of all.
const (
	noTLSThere = "the other side does not use TLS, but this server requires it: sslQuorum must be the same on all servers"
	noTLSHere  = "the other side uses TLS, but this server does not: sslQuorum must be the same on all servers"
)

// tlsWords says what the library's words mean here.
func tlsWords(err error) error {
	var record tls.RecordHeaderError
	switch {
	case err == nil:
	case errors.As(err, &record):
		return fmt.Errorf("%s (%w)", noTLSThere, err)
	case strings.Contains(err.Error(), "remote error: tls:"):
		return fmt.Errorf("the other side does not accept this server: %w; see its log for the reason", err)
	}
	return err
}

// speaksTLS reports whether a stream's first bytes are a TLS handshake or alert record.
func speaksTLS(b []byte) bool {
	return len(b) >= 2 && (b[0] == recordAlert || b[0] == recordHandshake) && b[1] == 3
}

const (
	recordAlert     = 21
	recordHandshake = 22
)

// notEncrypted tells who speaks no TLS, in TLS's own words, that it is expected here.
var notEncrypted = []byte{recordAlert, 3, 1, 0, 2, 2, 70} // fatal: protocol version
