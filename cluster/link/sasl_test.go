package link_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
	"github.com/troupekeeper/troupe/cluster/link"
)

// saslFor returns settings that accept the password "secret" and dial with the given password, or without SASL if it is empty.
func saslFor(password string, required bool) *link.SASL {
	s := &link.SASL{
		Server:   digestmd5.NewServer(digestmd5.Quorum, func(user string) (string, bool) { return "secret", user == "member" }),
		Required: required,
	}
	if password != "" {
		s.Client = digestmd5.NewClient(digestmd5.Quorum, "member", password)
	}
	return s
}

// saslNetworks returns networks that use SASL over TCP, over TLS, and over either.
func saslNetworks(t *testing.T, tls tlsFiles, s *link.SASL) map[string]link.Network {
	t.Helper()
	tls.TCP = link.DefaultTCPOptions()
	tls.TCP.SASL = s
	either := tls
	either.AcceptPlain = true
	return map[string]link.Network{"TCP": link.NewTCP(tls.TCP), "TLS": mustTLS(t, tls), "either": mustTLS(t, either)}
}

func TestSASLCarries(t *testing.T) {
	for name, n := range saslNetworks(t, newAuthority(t).issue("both", soon(), "127.0.0.1"), saslFor("secret", true)) {
		t.Run(name, func(t *testing.T) {
			carries(t, n)
			refuses(t, n)
		})
	}
}

// An ensemble enables SASL one server at a time, in three steps: all servers accept it, then all authenticate, then all require it.
// SASL is disabled in the reverse order.
func TestSASLBetweenSteps(t *testing.T) {
	tls := newAuthority(t).issue("both", soon(), "127.0.0.1")
	steps := []*link.SASL{nil, saslFor("", false), saslFor("secret", false), saslFor("secret", true)}
	const takesNone, demands = "the other side does not accept SASL", "refused the link: SASL authentication is required"
	for i, listen := range steps {
		for j, dial := range steps {
			reason := ""
			switch {
			case i == 0 && j >= 2:
				reason = takesNone
			case i == 3 && j <= 1:
				reason = demands
			}
			accepting, dialling := saslNetworks(t, tls, listen), saslNetworks(t, tls, dial)
			for _, name := range []string{"TCP", "TLS"} {
				got := dialsOver(t, accepting[name], dialling[name])
				if !strings.Contains(got, reason) || (got == "") != (reason == "") {
					t.Errorf("%s, step %d is dialled by step %d: %q, want %q", name, i, j, got, reason)
				}
			}
		}
	}
}

func TestSASLRefusesUnknownPeers(t *testing.T) {
	tls := newAuthority(t).issue("both", soon(), "127.0.0.1")
	picky := saslFor("secret", true)
	picky.Admit = func(user string) error { return errors.New(user + " is not a member") }
	for reason, c := range map[string]struct{ listen, dial *link.SASL }{
		"wrong user name or password": {saslFor("secret", false), saslFor("wrong", false)},
		"member is not a member":      {picky, saslFor("secret", true)},
		"the other side refused":      {&link.SASL{Server: endless{}}, &link.SASL{Client: endless{}}},
	} {
		accepting, dialling := saslNetworks(t, tls, c.listen), saslNetworks(t, tls, c.dial)
		for name := range accepting {
			a, log := realHost(t, accepting[name], 1, link.DefaultListenerOptions())
			b, _ := realHost(t, dialling[name], 2, link.DefaultListenerOptions())
			if got := dials(t, a, b, dialling[name]); !strings.Contains(got, reason) {
				t.Errorf("%s: %q, want %q", name, got, reason)
			}
			says(t, log, "rejected the connecting server")
		}
	}
}

// endless is a mechanism whose exchange never completes.
type endless struct{ sasl.Mechanism }

func (e endless) Start(string) (sasl.Exchange, error) { return e, nil }

func (endless) Step([]byte) ([]byte, bool, error) { return []byte{1}, false, nil }

func (endless) User() string { return "" }
