package tlsconfig_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
)

// oneWay returns a keystore whose certificate has only the given extended key usage.
func (i *issuer) oneWay(usage x509.ExtKeyUsage, host string) tlsconfig.Store {
	template := certtest.Named("member", host)
	template.ExtKeyUsage = []x509.ExtKeyUsage{usage}
	return tlsconfig.Store{Path: i.Store(template)}
}

// splitMember returns the options of a member zk1 whose two certificates come from different CAs.
func splitMember(servers, clients *issuer) tlsconfig.Options {
	return tlsconfig.Options{
		Key: servers.oneWay(x509.ExtKeyUsageServerAuth, "zk1"), Trust: servers.trust(),
		ClientKey: clients.oneWay(x509.ExtKeyUsageClientAuth, "zk1"), ServerTrust: clients.trust(),
		ClientAuth: tls.RequireAndVerifyClientCert, CheckClient: true, Known: func() []string { return []string{"zk1"} },
		Members: true, Reload: true,
	}
}

func asMember(t *testing.T, o tlsconfig.Options) (*tlsconfig.Source, *tlsconfig.Uses) {
	uses := new(tlsconfig.Uses)
	source := newSource(t, o)
	uses.AddMember("members", source, o.Known)
	return source, uses
}

// TestStoreOfEachDirection enumerates the optional stores, the directions, and the CAs that the peer uses and trusts.
func TestStoreOfEachDirection(t *testing.T) {
	common := newIssuer(t, "common")
	separate := newIssuer(t, "separate")
	cas := []*issuer{common, separate}
	for _, clientCA := range cas {
		for _, incomingCA := range cas {
			o := tlsconfig.Options{Key: common.store("own", "zk1"), Trust: common.trust(), ClientAuth: tls.RequireAndVerifyClientCert}
			if clientCA == separate {
				o.ClientKey = separate.store("own")
			}
			if incomingCA == separate {
				o.ServerTrust = separate.trust()
			}
			own := newSource(t, o)
			for _, uses := range cas {
				for _, trusts := range cas {
					peer := newSource(t, tlsconfig.Options{Key: uses.store("peer", "zk1"), Trust: trusts.trust(), ClientAuth: o.ClientAuth})
					for name, c := range map[string]struct {
						server, client *tls.Config
						want           bool
					}{
						"incoming": {own.Server(), peer.Client("zk1"), uses == incomingCA && trusts == common},
						"outgoing": {peer.Server(), own.Client("zk1"), uses == common && trusts == clientCA},
					} {
						accepts, dials, _ := connect(t, c.server, c.client)
						if (accepts == nil && dials == nil) != c.want {
							t.Errorf("%s with ClientKey %q and ServerTrust %q, a peer from %s that trusts %s: %v, %v", name, o.ClientKey,
								o.ServerTrust, uses.Certificate.Subject, trusts.Certificate.Subject, accepts, dials)
						}
					}
				}
			}
		}
	}
}

func TestEachStoreIsWatched(t *testing.T) {
	for name, store := range map[string]func(tlsconfig.Options) tlsconfig.Store{
		"Key":         func(o tlsconfig.Options) tlsconfig.Store { return o.Key },
		"Trust":       func(o tlsconfig.Options) tlsconfig.Store { return o.Trust },
		"ClientKey":   func(o tlsconfig.Options) tlsconfig.Store { return o.ClientKey },
		"ServerTrust": func(o tlsconfig.Options) tlsconfig.Store { return o.ServerTrust },
	} {
		t.Run(name, func(t *testing.T) {
			servers := newIssuer(t, "servers")
			clients := newIssuer(t, "clients")
			o := splitMember(servers, clients)
			var reloads []error
			o.Reloaded = func(err error) { reloads = append(reloads, err) }
			source, uses := asMember(t, o)
			file := store(o).Path
			if all := uses.Expires(); len(all) != 4 || !slices.ContainsFunc(all, func(e tlsconfig.UseExpiry) bool { return e.File == file }) {
				t.Errorf("expiry times: %v", all)
			}
			problems := uses.Check()
			if err := source.CheckOwn("zk1"); err != nil || len(problems) > 0 || len(uses.Truststores()) != 2 {
				t.Errorf("%v, %v, %v", err, problems, uses.Truststores())
			}
			next := store(splitMember(servers, clients))
			renewed(t, store(o), tlsconfig.Store{Path: servers.Write("next.pem", readFile(t, next.Path)+"\n")})
			if stale := uses.Stale(); len(stale) > 0 || len(reloads) != 1 || reloads[0] != nil {
				t.Errorf("after a renewal: %v, %v", stale, reloads)
			}
			renewed(t, store(o), tlsconfig.Store{Path: servers.Write("next.pem", "damaged")})
			if stale := uses.Stale(); len(stale) != 1 || stale[0].File != file {
				t.Errorf("with a damaged file: %v", stale)
			}
			if accepts, dials, _ := connect(t, source.Server(), source.Client("zk1")); accepts != nil || dials != nil {
				t.Errorf("the previous contents are not in use: %v, %v", accepts, dials)
			}
			_, err := tlsconfig.New(o)
			if err == nil || errors.Is(err, tlsconfig.ErrClientKey) != (name == "ClientKey") ||
				errors.Is(err, tlsconfig.ErrServerTrust) != (name == "ServerTrust") {
				t.Errorf("a start with the damaged file: %v", err)
			}
		})
	}
}

// TestOutgoingCertificateOfAMember checks each certificate at the start and as a renewal, in a separate and in the common keystore.
func TestOutgoingCertificateOfAMember(t *testing.T) {
	servers := newIssuer(t, "servers")
	clients := newIssuer(t, "clients")
	const client = x509.ExtKeyUsageClientAuth
	const server = x509.ExtKeyUsageServerAuth
	noHost := func(o *tlsconfig.Options) { o.CheckClient = false }
	common := func(o *tlsconfig.Options) {
		o.Key = servers.store("member", "zk1")
		o.ClientKey = tlsconfig.Store{}
		o.ServerTrust = tlsconfig.Store{}
	}
	noClientAuth := func(o *tlsconfig.Options) {
		common(o)
		o.ClientAuth = tls.NoClientCert
	}
	for name, c := range map[string]struct {
		next     tlsconfig.Store
		change   func(*tlsconfig.Options)
		rejected bool
	}{
		"valid":                   {next: clients.oneWay(client, "zk1")},
		"the CA of servers":       {next: servers.oneWay(client, "zk1"), rejected: true},
		"only for servers":        {next: clients.oneWay(server, "zk1"), rejected: true},
		"another host":            {next: clients.oneWay(client, "other"), rejected: true},
		"hosts are not verified":  {next: clients.oneWay(client, "other"), change: noHost},
		"common, only for server": {next: servers.oneWay(server, "zk1"), change: common},
		"common, never requested": {next: servers.oneWay(server, "zk1"), change: noClientAuth},
	} {
		o := splitMember(servers, clients)
		if c.change != nil {
			c.change(&o)
		}
		file := o.ClientKey
		if file.Path == "" {
			file = o.Key
		}
		_, uses := asMember(t, o)
		renewed(t, file, c.next)
		if stale := uses.Stale(); (len(stale) > 0) != c.rejected {
			t.Errorf("%s: stale files after the renewal: %v", name, stale)
		}
		restarted, uses := asMember(t, o)
		err := restarted.CheckOwn("zk1")
		if (err != nil) != c.rejected || errors.Is(err, tlsconfig.ErrClientKey) != (c.rejected && file == o.ClientKey) {
			t.Errorf("%s: CheckOwn: %v", name, err)
		}
		if problems := uses.Check(); (len(problems) == 1) != (c.rejected && name != "another host") {
			t.Errorf("%s: problems: %v", name, problems)
		}
	}
}

func TestRevocationInEachTruststore(t *testing.T) {
	for _, incoming := range []bool{false, true} {
		servers := newIssuer(t, "servers")
		clients := newIssuer(t, "clients")
		o := splitMember(servers, clients)
		source, uses := asMember(t, o)
		peer := newSource(t, splitMember(servers, clients))
		ca := servers
		trust := o.Trust
		server := peer.Server()
		client := source.Client("zk1")
		cert := &server.Certificates[0]
		if incoming {
			ca = clients
			trust = o.ServerTrust
			server = source.Server()
			client = peer.Client("zk1")
			cert, _ = client.GetClientCertificate(&tls.CertificateRequestInfo{
				Version: tls.VersionTLS13, SignatureSchemes: []tls.SignatureScheme{tls.ECDSAWithP256AndSHA256},
			})
		}
		var closed error
		source.Watch([]*x509.Certificate{cert.Leaf}, func(err error) { closed = err })
		plain := readFile(t, trust.Path)
		crl := certtest.PEM("X509 CRL", ca.Revoke(&x509.RevocationList{}, cert.Leaf))
		renewed(t, trust, tlsconfig.Store{Path: ca.Write("next.pem", plain+crl)})
		if problems := uses.Check(); closed == nil || len(problems) > 0 {
			t.Errorf("incoming %v: the open connection: %v; problems: %v", incoming, closed, problems)
		}
		if accepts, dials, _ := connect(t, server, client); accepts == nil || dials == nil {
			t.Errorf("incoming %v: a new connection: %v, %v", incoming, accepts, dials)
		}
		renewed(t, trust, tlsconfig.Store{Path: ca.Write("next.pem", plain)})
		if problems := uses.Check(); len(problems) != 1 || problems[0].Code != "revocation_dropped" {
			t.Errorf("incoming %v: without the CRL: %v", incoming, problems)
		}
	}
}
