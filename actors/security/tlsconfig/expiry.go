package tlsconfig

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/internal/certpath"
)

// Expiry is the expiry time of a file in use. New connections fail after that time.
type Expiry struct {
	What error  // ErrKey, ErrTrust or ErrCRL
	File string // path of the file or directory
	Ends time.Time
}

// Expires returns the expiry times of the files in use, earliest first. For a keystore with several keys, it reports the earliest expiry in
// the chain of the preferred key. For a truststore, it reports the CA that issued that chain or, if it has none, the CA that expires last.
// For CRLs, it reports the newest CRL of each CA.
func (s *Source) Expires() (all []Expiry) {
	trust := s.trust.get()
	ca := trust.last
	if keys := s.keys(certpath.Server); len(keys) > 0 {
		ends, issuer := trust.chainExpiry(&keys[0])
		all, ca = append(all, Expiry{ErrKey, s.o.Key.String(), ends}), cmp.Or(issuer, ca)
	}
	if ca != nil {
		all = append(all, Expiry{ErrTrust, s.o.Trust.String(), ca.NotAfter})
	}
	due := map[string]time.Time{}
	for _, l := range s.lists.get() {
		if until, known := due[l.Authority()]; !known || l.Until().After(until) {
			due[l.Authority()] = l.Until()
		}
	}
	for _, until := range due {
		if !until.IsZero() {
			all = append(all, Expiry{ErrCRL, s.o.CRLFile, until})
		}
	}
	slices.SortFunc(all, func(a, b Expiry) int { return a.Ends.Compare(b.Ends) })
	return all
}

// chainExpiry returns the earliest expiry in a key's chain up to the first trusted issuer, and that issuer or nil. Certificates beyond it,
// such as an old copy of the root, play no part in verification.
func (a authorities) chainExpiry(key *tls.Certificate) (ends time.Time, issuer *x509.Certificate) {
	ends = key.Leaf.NotAfter
	for _, der := range key.Certificate {
		cert, err := x509.ParseCertificate(der)
		if err != nil {
			continue
		}
		if cert.NotAfter.Before(ends) {
			ends = cert.NotAfter
		}
		for _, ca := range a.all {
			sameKey := len(cert.AuthorityKeyId) == 0 || len(ca.SubjectKeyId) == 0 || bytes.Equal(cert.AuthorityKeyId, ca.SubjectKeyId)
			if sameKey && bytes.Equal(cert.RawIssuer, ca.RawSubject) && (issuer == nil || ca.NotAfter.After(issuer.NotAfter)) {
				issuer = ca
			}
		}
		if issuer != nil {
			break
		}
	}
	return ends, issuer
}
