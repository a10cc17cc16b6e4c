package certpath

import (
	"bytes"
	"crypto/fips140"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	maxPresented       = 10  // certificates that a peer may send, as in the JDK
	maxIntermediates   = 5   // intermediate CAs in a chain that the peer did not send in order, as in the JDK
	maxSignatureChecks = 100 // bounds the search among certificates with the same subject
)

// Anchors holds the certificates of a truststore, keyed by canonical subject.
type Anchors map[string][]*x509.Certificate

// NewAnchors indexes the certificates of a truststore.
func NewAnchors(trusted []*x509.Certificate) Anchors {
	a := Anchors{}
	for _, c := range trusted {
		subject := nameKey(c.RawSubject)
		a[subject] = append(a[subject], c)
	}
	return a
}

// hasKeyOf reports whether an anchor has the subject and the public key of c.
func (a Anchors) hasKeyOf(c *x509.Certificate) bool {
	return slices.ContainsFunc(a[nameKey(c.RawSubject)], func(anchor *x509.Certificate) bool {
		return bytes.Equal(anchor.RawSubjectPublicKeyInfo, c.RawSubjectPublicKeyInfo)
	})
}

// Options configures Verify.
type Options struct {
	Anchors Anchors // nil means the system's CAs
	Role    Role
	Now     time.Time
	// Member disables the rules that the JDK does not have: the validity period and the path length constraint of an anchor, and the
	// extended key usage of a CA or an anchor.
	Member bool
}

// Verify returns the valid chains from presented[0] to an anchor. Each chain starts with the peer's certificate and ends with the anchor.
func Verify(presented []*x509.Certificate, o Options) ([][]*x509.Certificate, error) {
	switch {
	case len(presented) == 0:
		return nil, errors.New("the peer presented no certificate")
	case len(presented) > maxPresented:
		return nil, fmt.Errorf("the peer presented %d certificates, but the maximum is %d", len(presented), maxPresented)
	}
	chains, err := findChains(presented, o)
	if len(chains) == 0 {
		return nil, err
	}
	var valid [][]*x509.Certificate
	for _, chain := range chains {
		if err = o.validate(chain); err == nil {
			valid = append(valid, chain)
		}
	}
	if len(valid) == 0 {
		return nil, err
	}
	return valid, nil
}

// findChains returns the chains with correct signatures. If there is none, the error is the reason.
func findChains(presented []*x509.Certificate, o Options) ([][]*x509.Certificate, error) {
	leaf := presented[0]
	if o.Anchors == nil {
		intermediates := x509.NewCertPool()
		for _, c := range presented[1:] {
			intermediates.AddCert(c)
		}
		return leaf.Verify(x509.VerifyOptions{
			Intermediates: intermediates, CurrentTime: o.Now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
		})
	}
	if slices.ContainsFunc(o.Anchors[nameKey(leaf.RawSubject)], leaf.Equal) {
		return [][]*x509.Certificate{{leaf}}, nil
	}
	s := search{anchors: o.Anchors, err: x509.UnknownAuthorityError{Cert: leaf}}
	if path := orderedPath(presented, o.Anchors); path != nil {
		for i, c := range path[1:] {
			if !s.signs(c, path[i]) {
				return nil, s.err
			}
		}
		s.extend(path)
	} else {
		s.intermediates = presented[1:]
		s.extend(presented[:1])
	}
	return s.chains, s.err
}

// orderedPath returns the certificates before the anchor if the peer sent them in order, and nil otherwise. The JDK tries no other path in
// that case.
func orderedPath(presented []*x509.Certificate, anchors Anchors) []*x509.Certificate {
	for i := 1; i < len(presented); i++ {
		if !sameName(presented[i].RawSubject, presented[i-1].RawIssuer) {
			return nil
		}
		if anchors.hasKeyOf(presented[i]) {
			return presented[:i]
		}
	}
	if len(anchors[nameKey(presented[len(presented)-1].RawIssuer)]) == 0 {
		return nil
	}
	return presented
}

// search is a depth-first search for chains.
type search struct {
	anchors       Anchors
	intermediates []*x509.Certificate
	checks        int // signatures verified so far
	chains        [][]*x509.Certificate
	err           error // the most specific reason why a path ended
}

func (s *search) extend(path []*x509.Certificate) {
	last := path[len(path)-1]
	for _, anchor := range s.anchors[nameKey(last.RawIssuer)] {
		if s.signs(anchor, last) {
			s.chains = append(s.chains, append(slices.Clone(path), anchor))
		}
	}
	if len(path) > maxIntermediates {
		return
	}
	for _, c := range s.intermediates {
		if sameName(c.RawSubject, last.RawIssuer) && !slices.ContainsFunc(path, c.Equal) && s.signs(c, last) {
			s.extend(append(slices.Clone(path), c))
		}
	}
}

// signs reports whether the key of issuer has signed c.
func (s *search) signs(issuer, c *x509.Certificate) bool {
	if s.checks++; s.checks > maxSignatureChecks {
		s.err = errors.New("the certificate chain has too many possible issuers")
		return false
	}
	if err := checkKey(issuer); err != nil {
		s.err = violation(issuer, err)
		return false
	}
	if fips140.Enforced() && strings.Contains(c.SignatureAlgorithm.String(), "SHA1") {
		s.err = violation(c, errors.New("it is signed with SHA-1, which FIPS 140-only mode forbids: reissue it with SHA-256"))
		return false
	}
	err := issuer.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature)
	switch {
	case errors.As(err, new(x509.InsecureAlgorithmError)):
		s.err = violation(c, fmt.Errorf("its signature algorithm %s is insecure: reissue it with SHA-256", c.SignatureAlgorithm))
	case errors.Is(err, x509.ErrUnsupportedAlgorithm):
		s.err = violation(c, errors.New("its signature algorithm is not supported: reissue it with RSA or ECDSA and SHA-256"))
	}
	return err == nil
}

// violation adds the certificate's subject to the reason why it is rejected.
func violation(c *x509.Certificate, reason error) error {
	return fmt.Errorf("the certificate of %s is rejected: %w", c.Subject, reason)
}
