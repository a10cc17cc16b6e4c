package tlsconfig_test

import (
	"context"
	"crypto/tls"
	"errors"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
)

func fits(err error, want string) bool {
	return err == nil && want == "" || err != nil && want != "" && strings.Contains(err.Error(), want)
}

func TestServerHostnameVerification(t *testing.T) {
	ours, theirs := newIssuer(t, "ours"), newIssuer(t, "theirs")
	for name, c := range map[string]struct {
		store tlsconfig.Store
		host  string
		skip  bool
		wrong string
	}{
		"address":                  {store: ours.store("a", "127.0.0.1"), host: "127.0.0.1"},
		"name":                     {store: ours.store("b", "zk.example"), host: "zk.example"},
		"wildcard":                 {store: ours.store("c", "*.example"), host: "zk.example"},
		"IPv6":                     {store: ours.store("d", "::1"), host: "[::1]"},
		"common name":              {store: ours.store("zk.example"), host: "ZK.example"},
		"wildcard as common name":  {store: ours.store("*.example"), host: "zk.example"},
		"common name doesn't help": {store: ours.store("zk.example", "other.example"), host: "zk.example", wrong: "is issued for other.example"},
		"other name":               {store: ours.store("e", "other.example"), host: "zk.example", wrong: "not for zk.example"},
		"other name, not checked":  {store: ours.store("f", "other.example"), host: "zk.example", skip: true},
		"strange":                  {store: theirs.store("g", "zk.example"), host: "zk.example", wrong: "unknown authority"},
		"strange, not checked":     {store: theirs.store("h", "zk.example"), host: "zk.example", skip: true, wrong: "unknown authority"},
	} {
		server := newSource(t, tlsconfig.Options{Key: c.store})
		client := newSource(t, tlsconfig.Options{Trust: ours.trust(), SkipHostname: c.skip})
		if _, err, _ := connect(t, server.Server(), client.Client(c.host)); !fits(err, c.wrong) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestClientHostnameVerification(t *testing.T) {
	// both CAs have the same name, because a client offers only certificates from CAs that the server lists
	ours, theirs := newIssuer(t, "authority"), newIssuer(t, "authority")
	key, trust := ours.store("server", "127.0.0.1"), ours.trust()
	need, want := tls.RequireAndVerifyClientCert, tls.VerifyClientCertIfGiven
	for name, c := range map[string]struct {
		options tlsconfig.Options // the server's options
		client  tlsconfig.Store
		wrong   string
	}{
		"not checked":           {tlsconfig.Options{ClientAuth: need}, ours.store("a", "other.example"), ""},
		"address":               {tlsconfig.Options{ClientAuth: need, CheckClient: true}, ours.store("b", "127.0.0.1"), ""},
		"other name":            {tlsconfig.Options{ClientAuth: need, CheckClient: true}, ours.store("c", "other.example"), "not for 127.0.0.1,"},
		"common name":           {tlsconfig.Options{ClientAuth: need, CheckClient: true}, ours.store("127.0.0.1"), ""},
		"strange":               {tlsconfig.Options{ClientAuth: need}, theirs.store("d", "127.0.0.1"), "unknown authority"},
		"none":                  {tlsconfig.Options{ClientAuth: need}, tlsconfig.Store{}, "didn't provide a certificate"},
		"none, and none needed": {tlsconfig.Options{ClientAuth: want, CheckClient: true}, tlsconfig.Store{}, ""},
		"known": {tlsconfig.Options{ClientAuth: need, CheckClient: true, Known: func() []string { return []string{"other.example"} }},
			ours.store("e", "other.example"), ""},
		"unknown": {tlsconfig.Options{ClientAuth: need, CheckClient: true, Known: func() []string { return []string{"some.example"} }},
			ours.store("f", "other.example"), "not for a known host or 127.0.0.1"},
		"name of the address": {tlsconfig.Options{ClientAuth: need, CheckClient: true, ReverseLookup: true}, ours.store("g", "here.example"), ""},
		"other name than that of the address": {tlsconfig.Options{ClientAuth: need, CheckClient: true, ReverseLookup: true},
			ours.store("h", "other.example"), "not for 127.0.0.1 (here.example.)"},
	} {
		c.options.Key, c.options.Trust = key, trust
		server := newSource(t, c.options)
		server.SetLookup(func(_ context.Context, address string) ([]string, error) {
			if address != "127.0.0.1" {
				return nil, errors.New(address)
			}
			return []string{"here.example."}, nil
		})
		client := newSource(t, tlsconfig.Options{Key: c.client, Trust: trust})
		if err, dials, _ := connect(t, server.Server(), client.Client("127.0.0.1")); !fits(err, c.wrong) || (dials == nil) != (err == nil) {
			t.Errorf("%s: %v, and the client finds %v", name, err, dials)
		}
	}
}
