package tlsconfig

import (
	"context"
	"crypto/x509"
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/troupekeeper/troupe/actors/security/dns"
)

func TestReverseNamesOfMembersSurviveDNSFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &Source{o: Options{Members: true, ReverseLookup: true, Known: func() []string { return []string{"10.0.0.2"} }}}
		s.reverse = dns.NewCache(dns.Clock{}, dns.Background(s.lookupForCache))
		respond := func(err error, names ...string) {
			<-time.After(time.Second)
			synctest.Wait() // the previous lookup has read s.lookup
			s.lookup = func(context.Context, string) ([]string, error) { return names, err }
		}
		check := func() error {
			remote := &net.TCPAddr{IP: net.IPv4(10, 0, 0, 2), Port: 2888}
			return s.checkServerHost(t.Context(), &x509.Certificate{DNSNames: []string{"zk2.example"}}, "10.0.0.2", remote)
		}
		respond(nil, "zk2.example.")
		if err := s.checkClientHost(t.Context(), nil, nil); err != nil { // this server has only accepted a connection so far
			t.Fatal(err)
		}
		respond(errors.New("the name server is down"))
		if err := check(); err != nil {
			t.Errorf("without DNS: %v", err)
		}
		respond(movedError{errors.New("zk2.example does not resolve back")})
		if check() == nil {
			t.Error("a name that has moved to another address is still accepted")
		}
	})
}
