package gssapi

import (
	"errors"
	"slices"
	"testing"

	"github.com/jcmturner/gokrb5/v8/config"

	"github.com/troupekeeper/troupe/actors/security/dns"
)

func TestKDCsAreListedByTheirKnownAddresses(t *testing.T) {
	names := dns.NewCache(dns.Clock{}, func(host string, done func([]string, error)) {
		done(map[string][]string{"kdc1": {"10.0.0.1", "::1"}}[host], errors.New("the name server is down"))
	})
	listed := []string{"kdc1:88", "kdc2:88", "10.0.0.3:750"}
	conf := &config.Config{Realms: []config.Realm{{Realm: "A", KDC: listed}, {Realm: "B", KDC: listed}}}
	got := withKDCAddresses(conf, names, "A").Realms
	if !slices.Equal(got[0].KDC, []string{"10.0.0.1:88", "[::1]:88", "kdc2:88", "10.0.0.3:750"}) || !slices.Equal(got[1].KDC, listed) {
		t.Errorf("got %v", got)
	}
	if conf.Realms[0].KDC[0] != "kdc1:88" {
		t.Errorf("the configuration was modified: %v", conf.Realms)
	}
}
