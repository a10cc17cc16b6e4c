package server

import (
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
)

func TestEndsOfCertificatesAreTold(t *testing.T) {
	now := time.Now()
	for _, c := range []struct {
		what error
		left time.Duration
		want string
	}{
		{tlsconfig.ErrKey, 31 * 24 * time.Hour, ""}, {tlsconfig.ErrKey, 49 * time.Hour, "/d/file expires in 2"},
		{tlsconfig.ErrTrust, -time.Hour, "/d/file has expired"}, {tlsconfig.ErrCRL, time.Hour, "expires in"},
		{tlsconfig.ErrCRL, -time.Hour, "has expired"},
	} {
		got := expiryWarning(tlsconfig.Expiry{What: c.what, File: "/d/file", Ends: now.Add(c.left)}, now)
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%v, %v: %q", c.what, c.left, got)
		}
	}
}
