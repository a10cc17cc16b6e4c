package tlsconfig_test

import (
	"crypto/x509"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
)

func TestExpires(t *testing.T) {
	now := time.Now().Truncate(time.Second)
	ours := newIssuer(t, "ours") // valid for an hour
	template := certtest.Named("server")
	template.NotAfter = now.Add(time.Minute)
	key, trust := tlsconfig.Store{Path: ours.Store(template)}, ours.trust()
	lists := t.TempDir()
	for name, until := range map[string]time.Time{"old": now.Add(-time.Minute), "new": now.Add(10 * time.Minute)} {
		write(t, lists, name, string(ours.Revoke(&x509.RevocationList{NextUpdate: until})))
	}
	s := newSource(t, tlsconfig.Options{Key: key, Trust: trust, CRLFile: lists})
	got := s.Expires()
	want := []tlsconfig.Expiry{
		{What: tlsconfig.ErrKey, File: key.Path, Ends: now.Add(time.Minute)},
		{What: tlsconfig.ErrCRL, File: lists, Ends: now.Add(10 * time.Minute)},
		{What: tlsconfig.ErrTrust, File: trust.Path, Ends: ours.Certificate.NotAfter},
	}
	if len(got) != len(want) {
		t.Fatal(got)
	}
	for i := range want {
		if got[i].What != want[i].What || got[i].File != want[i].File || !got[i].Ends.Equal(want[i].Ends) {
			t.Errorf("%+v, want %+v", got[i], want[i])
		}
	}
	if plain := newSource(t, tlsconfig.Options{}); len(plain.Expires()) > 0 {
		t.Error(plain.Expires())
	}
}
