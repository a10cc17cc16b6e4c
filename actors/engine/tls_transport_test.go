package engine

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"math/big"
	"strings"
	"sync"
	"testing"
	"time"
)

// testCertificate is a self-signed certificate without a subject, shared by all tests.
var testCertificate = sync.OnceValue(func() tls.Certificate {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		panic(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		panic(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
})

func testPort() *TLSPort {
	return &TLSPort{Config: &tls.Config{Certificates: []tls.Certificate{testCertificate()}}, Handshakes: NewHandshakes(0)}
}

// encrypt switches both sides to TLS.
func (c *transportTest) encrypt() {
	side := testPort().Wrap(c.side).(*tlsTransport)
	side.moveTo(c.loop)
	c.side, c.client = side, tls.Client(c.tcp, &tls.Config{InsecureSkipVerify: true})
}

// Handshakes in progress resume before new ones start, and a single slot is enough to finish them all.
func TestHandshakesTakeTurns(t *testing.T) {
	h := &Handshakes{free: 1}
	var order []string
	step := func(name string) func() { return func() { order = append(order, name) } }
	h.enter(false, step("a"))
	h.enter(false, step("b"))
	h.enter(false, step("c"))
	h.leave() // handshake "a" frees its slot while it waits for the client
	h.enter(true, step("a again"))
	for range 3 {
		h.leave()
	}
	h.enter(false, step("d"))
	if got := strings.Join(order, ", "); got != "a, b, a again, c, d" {
		t.Error(got)
	}
}
