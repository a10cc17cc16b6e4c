package server

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/server/config"
)

// clientPorts combines the plaintext and TLS client ports into one acceptor, so that connection limits apply to both together.
type clientPorts struct {
	plain, secure *clientPort // nil if not configured
	handshakes    *engine.Handshakes
}

// openClientPorts opens the configured client ports. On error nothing stays open.
func (s *Server) openClientPorts() (p *clientPorts, err error) {
	p = &clientPorts{handshakes: engine.NewHandshakes(s.config.Client.MaxHandshakes)}
	p.handshakes.OnOverload(func() { s.runtime.NoteOverload() })
	encrypt := engine.TLSPort{Framed: true, Handshakes: p.handshakes, FirstByte: s.config.Client.FirstByte, Failed: s.handshakeFailed}
	if s.config.UsesClientTLS() {
		source, err := s.config.ClientTLSSource(s.certificatesRead("listener"))
		if err != nil {
			return nil, err
		}
		s.warnOfOmitted("listener", source)
		s.certificates.Add("clients", source)
		encrypt.Config, encrypt.Watch = clientTLS(source, p.handshakes), source.Watch
	}
	if address := s.config.ClientListen(); address != "" {
		if p.plain, err = openClientPort(s.o.Listen, address); err != nil {
			return nil, config.ListenError("clientPort", address, err)
		}
	}
	if address := s.config.SecureListen(); address != "" {
		if p.secure, err = openClientPort(s.o.Listen, address); err != nil {
			p.Close()
			return nil, config.ListenError("secureClientPort", address, err)
		}
		p.secure.tls = &encrypt
	}
	if s.config.Client.PortUnification && p.plain != nil {
		either := encrypt
		either.AcceptPlain = true
		p.plain.tls = &either
	}
	return p, nil
}

var errCertificate = errors.New("client certificate refused")

// clientTLS returns the TLS configuration for client connections.
func clientTLS(source *tlsconfig.Source, handshakes *engine.Handshakes) *tls.Config {
	c := source.Server()
	c.DynamicRecordSizingDisabled = true // replies are written immediately, so small replies are small records anyway
	c.SessionTicketsDisabled = false     // a client that reconnects then costs no signature with the private key
	choose := c.GetConfigForClient
	c.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		chosen, err := choose(hello)
		if err != nil {
			return nil, err
		}
		check := chosen.VerifyConnection
		chosen.VerifyConnection = func(state tls.ConnectionState) error {
			if len(state.PeerCertificates) == 0 {
				return check(state)
			}
			if onlyForMetrics(state.PeerCertificates[0]) {
				return fmt.Errorf("%w: troupe init has issued it for Prometheus, and it is valid only on the metrics port", errCertificate)
			}
			if err := handshakes.Outside(func() error { return check(state) }); err != nil { // the check may make a network request
				return fmt.Errorf("%w: %w", errCertificate, err)
			}
			return nil
		}
		return chosen, nil
	}
	return c
}

// onlyForMetrics reports whether troupe init has issued a certificate for Prometheus. It comes from the CA of the clients, so only its
// names distinguish it in the ensembles that already exist.
func onlyForMetrics(c *x509.Certificate) bool {
	return c.Subject.CommonName == "prometheus" && strings.HasPrefix(c.Issuer.CommonName, "Troupe client CA ")
}

// all returns the open ports, the plaintext port first.
func (p *clientPorts) all() (ports []*clientPort) {
	for _, port := range []*clientPort{p.plain, p.secure} {
		if port != nil {
			ports = append(ports, port)
		}
	}
	return ports
}

// Start implements engine.Acceptor.
func (p *clientPorts) Start(accepted func(engine.Transport), failed func(error)) {
	var mu sync.Mutex // the listener relies on the order of the calls, and the ports make them on different goroutines
	inOrder := func(t engine.Transport) {
		mu.Lock()
		defer mu.Unlock()
		accepted(t)
	}
	for _, port := range p.all() {
		port.Start(inOrder, failed)
	}
}

// Addr implements engine.Acceptor. It returns the plaintext port's address if there is one.
func (p *clientPorts) Addr() string { return p.all()[0].Addr() }

// Close implements engine.Acceptor.
func (p *clientPorts) Close() {
	for _, port := range p.all() {
		port.Close()
	}
}

// Move moves the plaintext port to another address. See clientPort.Move.
func (p *clientPorts) Move(address string) error {
	if p.plain == nil {
		return errors.New("there is no plaintext client port to move: restart this server to open one")
	}
	return p.plain.Move(address)
}

// SecureClientAddress returns the host:port of the TLS-only client port, or "" if there is none.
func (s *Server) SecureClientAddress() string {
	if s.client.secure == nil {
		return ""
	}
	return s.client.secure.Addr()
}
