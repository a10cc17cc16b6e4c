package tlsconfig_test

import (
	"crypto/x509"
	"os"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
)

func TestRenewalOfAMemberCertificate(t *testing.T) {
	ours, theirs := certtest.New(t, "ours"), certtest.New(t, "theirs")
	by := func(ca *certtest.Authority, host string) string { return ca.Store(certtest.Named("member", host)) }
	selfSigned := func(ca *certtest.Authority) string {
		key, err := x509.MarshalPKCS8PrivateKey(ca.Key)
		if err != nil {
			t.Fatal(err)
		}
		return ca.Write("self.pem", certtest.PEM("CERTIFICATE", ca.Certificate.Raw)+certtest.PEM("PRIVATE KEY", key))
	}
	pinned := certtest.New(t, "zk1")
	for name, c := range map[string]struct {
		trust         *certtest.Authority
		current, next string
		skipHostname  bool
		refused       bool
	}{
		"a renewal":                 {trust: ours, current: by(ours, "zk1"), next: by(ours, "zk1")},
		"another CA":                {trust: ours, current: by(ours, "zk1"), next: by(theirs, "zk1"), refused: true},
		"another host":              {trust: ours, current: by(ours, "zk1"), next: by(ours, "zk2"), refused: true},
		"names are not verified":    {trust: ours, current: by(ours, "zk1"), next: by(ours, "zk2"), skipHostname: true},
		"neither names the host":    {trust: ours, current: by(ours, "alias"), next: by(ours, "alias")},
		"only the peers trust them": {trust: theirs, current: by(ours, "zk1"), next: by(ours, "zk1")},
		"the truststore was first":  {trust: theirs, current: by(ours, "zk1"), next: by(theirs, "zk1")},
		"both are self-signed":      {trust: pinned, current: selfSigned(pinned), next: selfSigned(certtest.New(t, "zk1"))},
	} {
		o := tlsconfig.Options{
			Key: tlsconfig.Store{Path: c.current}, Trust: tlsconfig.Store{Path: c.trust.Trust()},
			Members: true, Reload: true, SkipHostname: c.skipHostname,
		}
		var uses tlsconfig.Uses
		source := newSource(t, o)
		uses.AddMember("members", source, func() []string { return []string{"zk1"} })
		before := source.Server().Certificates[0].Leaf
		if err := os.Rename(c.next, c.current); err != nil {
			t.Fatal(err)
		}
		kept := source.Server().Certificates[0].Leaf.Equal(before)
		if stale := uses.Stale(); kept != c.refused || (len(stale) > 0) != c.refused {
			t.Errorf("%s: the previous certificate is in use: %v; stale files: %v", name, kept, stale)
		}
	}
}
