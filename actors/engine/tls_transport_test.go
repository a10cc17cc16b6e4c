package engine

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"math/big"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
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
func TestHandshakesTakeTurns(t *testing.T) { synctest.Test(t, handshakesTakeTurns) }

func handshakesTakeTurns(t *testing.T) {
	h := &slots{free: 1}
	var order []string
	step := func(name string) func(error) { return func(error) { order = append(order, name) } }
	h.enter(step("a"))
	h.enter(step("b"))
	h.enter(step("c"))
	h.leave() // handshake "a" frees its slot while it waits for the client
	h.reenter(func() { step("a again")(nil) })
	for range 3 {
		h.leave()
	}
	h.enter(step("d"))
	if got := strings.Join(order, ", "); got != "a, b, a again, c, d" {
		t.Error(got)
	}
}

func TestOverloadedServerStartsTheNewestHandshake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var order []string
		overloaded := false
		h := &slots{overloaded: func() { overloaded = true }}
		step := func(name string) func(error) {
			return func(err error) {
				if errors.Is(err, errHandshakeTooOld) {
					name += " is too old"
				}
				order = append(order, name)
			}
		}
		h.enter(step("a"))
		b := h.enter(step("b"))
		if overloaded {
			t.Error("a short wait counts as overload")
		}
		<-time.After(overloadWait)
		h.enter(step("c"))
		h.leave()
		h.leave()
		if !overloaded || h.cancel(b) {
			t.Errorf("overloaded is %v, or a running handshake was canceled", overloaded)
		}
		<-time.After(maxHandshakeWait)
		h.leave()
		if got := strings.Join(order, ", "); got != "c, b, a is too old" || h.free != 1 {
			t.Errorf("%s; %d free slots", got, h.free)
		}
	})
}

// idleTransport is a connection whose input the test passes to the TLS transport itself.
type idleTransport struct{ Transport }

func (idleTransport) Remote() string { return "127.0.0.1:1" }
func (idleTransport) Close()         {}

func TestHandshakeOfAClosedConnectionLeavesTheQueue(t *testing.T) {
	for _, byClient := range []bool{true, false} {
		port, ended := &TLSPort{Handshakes: &Handshakes{}}, false
		side := port.Wrap(idleTransport{}).(*tlsTransport)
		side.received = func([]byte, error) { ended = true }
		side.take([]byte{RecordHandshake}, nil)
		if byClient {
			side.take(nil, nil)
		} else {
			side.Close()
		}
		if h := port.Handshakes; h.fresh.Len() != 0 || h.Running() != 0 || ended != byClient {
			t.Errorf("closed by the client %v: %d queued, %d running, end reported %v", byClient, h.fresh.Len(), h.Running(), ended)
		}
	}
}
