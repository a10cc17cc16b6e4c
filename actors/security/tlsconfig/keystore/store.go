package keystore

import (
	"bytes"
	"crypto"
	"crypto/fips140"
	"crypto/mldsa"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

// Contents holds the keys and certificates of a file.
type Contents struct {
	// Keys are the private keys, each with its certificate chain, in the order in which Java's key manager searches for one that the peer
	// accepts. A key with several certificates appears once for each of them.
	Keys []tls.Certificate
	// Trusted are the trust anchors, usually CA certificates.
	Trusted []*x509.Certificate
	// Skipped is the reason why a private key or certificate in the file is unusable. It is nil if all are usable.
	Skipped error
	// Omitted has an error for each certificate that is neither trusted nor part of a key's chain. The error names the certificate.
	Omitted []error
	// CRLs are the DER-encoded CRLs in a PEM file.
	CRLs [][]byte
}

// omit records a certificate that cannot be used.
func (c *Contents) omit(err error) {
	c.Skipped, c.Omitted = err, append(c.Omitted, err)
}

// Errors of Parse wrap one of these.
var (
	ErrPassword = errors.New("wrong or missing password")
	ErrDamaged  = errors.New("the file is corrupt or is not a keystore")
)

// errNoPassword is the most common cause of ErrPassword.
var errNoPassword = fmt.Errorf("%w: the file is protected, but no password is set", ErrPassword)

// wrongPassword returns the error for a password that failed to open the file.
func wrongPassword(password string) error {
	if password == "" {
		return errNoPassword
	}
	return ErrPassword
}

// Kind is a file format.
type Kind string

// The supported formats.
const (
	PEM    Kind = "PEM"
	PKCS12 Kind = "PKCS12"
	JKS    Kind = "JKS"
)

// KindOf detects the format of a file from its contents. A file that is neither JKS nor PKCS12 is assumed to be PEM. That includes
// the DER files that AsPEM converts.
func KindOf(file []byte) Kind {
	switch {
	case bytes.HasPrefix(file, jksMagic):
		return JKS
	case fromDER(file) != nil:
		return PEM
	case len(file) > 0 && file[0] == asn1Sequence && (!utf8.Valid(file) || !pemMarker.Match(file)): // text can start with "0"
		return PKCS12
	}
	return PEM
}

const asn1Sequence = 0x30

// Parse parses a keystore or truststore. As in ZooKeeper, the same password protects the file and its keys. An empty password means
// none.
func Parse(file []byte, password string) (c Contents, err error) {
	defer func() { // Go panics for a forbidden algorithm, except that the JKS library reports a damaged file
		if fips140.Enforced() && (recover() != nil || KindOf(file) == JKS) {
			err = errors.New("the file needs SHA-1, MD5 or an old cipher, which FIPS 140-only mode forbids: convert it with AES and SHA-256")
		}
	}()
	switch KindOf(file) {
	case JKS:
		return parseJKS(file, password)
	case PKCS12:
		return parsePKCS12(file, password)
	default:
		return parsePEM(file, password)
	}
}

// addKey adds a private key with the first of its certificates in certs. If the key has more certificates because it has been renewed,
// each of them becomes an additional key.
func (c *Contents) addKey(key crypto.PrivateKey, certs []*x509.Certificate) error {
	signer, ok := key.(crypto.Signer)
	if _, isMLDSA := key.(*mldsa.PrivateKey); !ok || isMLDSA { // certpath rejects ML-DSA
		return fmt.Errorf("private key type %T is not usable for TLS", key)
	}
	public, ok := signer.Public().(interface{ Equal(crypto.PublicKey) bool })
	if !ok {
		return fmt.Errorf("private key type %T is not usable for TLS", key)
	}
	before := len(c.Keys)
	for i, cert := range certs {
		if public.Equal(cert.PublicKey) && !slices.ContainsFunc(certs[:i], cert.Equal) {
			c.Keys = append(c.Keys, withChain(key, cert, certs))
		}
	}
	switch {
	case len(c.Keys) == before && len(c.Omitted) > 0:
		return fmt.Errorf("no usable certificate for the private key: %w", c.Omitted[0])
	case len(certs) == 0:
		return errors.New("no certificate found for the private key")
	case len(c.Keys) == before:
		return errors.New("the private key does not match any certificate in the file")
	}
	return nil
}

// mayHaveIssued reports whether the name and the key identifier of issuer match those in c. A certificate for the same key is not an
// issuer, but an earlier or later version of a self-signed certificate.
func mayHaveIssued(issuer, c *x509.Certificate) bool {
	return (bytes.Equal(issuer.RawSubject, c.RawIssuer) || strings.EqualFold(issuer.Subject.String(), c.Issuer.String())) &&
		!bytes.Equal(issuer.RawSubjectPublicKeyInfo, c.RawSubjectPublicKeyInfo) &&
		(len(issuer.SubjectKeyId) == 0 || len(c.AuthorityKeyId) == 0 || bytes.Equal(issuer.SubjectKeyId, c.AuthorityKeyId))
}

// withChain builds a certificate's chain from the issuers in certs. If an issuer is cross-signed and has several certificates, the
// chain includes all of them.
func withChain(key crypto.PrivateKey, leaf *x509.Certificate, certs []*x509.Certificate) tls.Certificate {
	chain := []*x509.Certificate{leaf}
	for i := 0; i < len(chain); i++ {
		for _, c := range certs {
			if mayHaveIssued(c, chain[i]) && !slices.ContainsFunc(chain, c.Equal) {
				chain = append(chain, c)
			}
		}
	}
	return newKey(key, chain)
}

func newKey(key crypto.PrivateKey, chain []*x509.Certificate) tls.Certificate {
	k := tls.Certificate{PrivateKey: key, Leaf: chain[0]}
	for _, c := range chain {
		k.Certificate = append(k.Certificate, c.Raw)
	}
	return k
}
