package server

import (
	"crypto/x509"
	"errors"
	"io"
	"net"
	"strings"
	"syscall"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
)

// handshakeFailed counts a failed client TLS handshake and logs the client, the cause and a remedy.
func (s *Server) handshakeFailed(client string, err error) {
	if errors.Is(err, engine.ErrHandshakes) {
		s.runtime.Metrics.HandshakesExceeded.Inc()
	} else {
		s.runtime.Metrics.HandshakesFailed.Inc()
	}
	reason, text := handshakeWords(err)
	engine.Limited(s.runtime).On(&s.log, zerolog.WarnLevel, "TLS handshake, "+reason).Str("component", "listener").Str("client", client).
		Msg("a client was not let in over TLS: " + text)
}

// describeHandshakeError explains why a handshake failed. reason is a stable key for the cause, used to rate-limit the log.
func handshakeWords(err error) (reason, text string) {
	var unknown x509.UnknownAuthorityError
	var remote *net.OpError // a TLS alert from the client
	said := err.Error()
	switch has := func(words string) bool { return strings.Contains(said, words) }; {
	case errors.Is(err, engine.ErrNoTLS):
		return "plaintext", "it doesn't speak TLS, and secureClientPort is for that alone: let it connect to clientPort, turn TLS on in it, " +
			"or set client.portUnification=true and let it connect there"
	case errors.Is(err, engine.ErrHandshakes):
		return "too many", said + " (netty.server.outstandingHandshake.limit), this one for the longest time"
	case has("didn't provide a certificate"):
		return "no certificate", "it shows no certificate, which ssl.clientAuth=need demands: give it a key store, or set ssl.clientAuth=want " +
			"or none"
	case errors.As(err, &unknown):
		return "unknown authority", "its certificate is of an authority that isn't in ssl.trustStore.location: " + said
	case errors.As(err, &remote) && remote.Op == "remote error", has("bad record MAC"): // OpenSSL sends its last alert unencrypted
		return "rejected", "it rejects this server: " + said + "; look whether it trusts the authority of ssl.keyStore.location, and whether " +
			"the certificate names the host that it connects to"
	case has("unsupported versions"), has("protocol version"):
		return "versions", "no version of TLS is spoken by both (ssl.enabledProtocols): " + said
	case has("cipher suite"):
		return "ciphers", "no cipher suite is known to both (ssl.ciphersuites): " + said
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET):
		return "hung up", "it closed the connection in the handshake; it may not trust the certificate of ssl.keyStore.location"
	}
	return "other", said
}
