package revocation

import (
	"bytes"
	"context"
	"crypto/fips140"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/crypto/ocsp"
)

const (
	maxCachedResponses = 4096             // maximum number of cached OCSP responses
	maxClockSkew       = 15 * time.Minute // how far a responder's clock may be ahead, as in Java
)

// `responders` queries the OCSP responders that are listed in certificates (RFC 6960).
type responders struct {
	now     func() time.Time
	answers cachedFetch[bool]
}

func newResponders(now func() time.Time) *responders {
	return &responders{now: now, answers: newCache[bool](maxCachedResponses, now)}
}

// query reports whether a certificate has been revoked.
func (r *responders) query(ctx context.Context, cert, issuer *x509.Certificate) (revoked bool, err error) {
	key := sha256.Sum256(append(bytes.Clone(cert.Raw), issuer.Raw...))
	return r.answers(ctx, string(key[:]), func(ctx context.Context) (bool, time.Time, error) { return r.fetch(ctx, cert, issuer) })
}

func (r *responders) fetch(ctx context.Context, cert, issuer *x509.Certificate) (revoked bool, until time.Time, err error) {
	if fips140.Enforced() {
		return false, until, errors.New("OCSP requests use SHA-1, which FIPS 140-only mode forbids: use CRLs")
	}
	question, err := ocsp.CreateRequest(cert, issuer, nil)
	if err != nil {
		return false, until, err
	}
	err = errors.New("it names no OCSP responder")
	for _, at := range cert.OCSPServer {
		var answer []byte
		if answer, err = post(ctx, at, question); err == nil {
			if revoked, until, err = r.read(answer, cert, issuer); err == nil {
				return revoked, until, nil
			}
		}
		err = fmt.Errorf("%s: %w", at, err)
	}
	return false, until, err
}

func (r *responders) read(answer []byte, cert, issuer *x509.Certificate) (revoked bool, until time.Time, err error) {
	a, err := ocsp.ParseResponseForCert(answer, cert, nil)
	if err != nil {
		return false, until, err
	}
	now := r.now()
	if err := checkSigner(a, issuer, now); err != nil {
		return false, until, fmt.Errorf("the OCSP response is not signed by an authorized responder: %w", err)
	}
	if until = a.NextUpdate; until.IsZero() {
		until = now.Add(defaultValidity)
	}
	switch {
	case a.ThisUpdate.After(now.Add(maxClockSkew)), now.After(until):
		return false, until, fmt.Errorf("the OCSP response is valid only from %s to "+
			"%s", a.ThisUpdate.Format(time.RFC3339), until.Format(time.RFC3339))
	case a.Status == ocsp.Unknown:
		return false, until, errors.New("the OCSP responder does not know the certificate")
	}
	return a.Status == ocsp.Revoked, until, nil
}

// checkSigner accepts a response signed by the CA itself or by a responder that the CA has certified for OCSP signing. If the response
// includes a certificate, the library has already verified the signature against that certificate.
func checkSigner(a *ocsp.Response, issuer *x509.Certificate, now time.Time) error {
	by := a.Certificate
	switch {
	case by == nil:
		return a.CheckSignatureFrom(issuer)
	case by.Equal(issuer):
		return nil
	case !slices.Contains(by.ExtKeyUsage, x509.ExtKeyUsageOCSPSigning), now.After(by.NotAfter), now.Before(by.NotBefore):
		return fmt.Errorf("the certificate of %s is not valid for OCSP signing", by.Subject)
	}
	return by.CheckSignatureFrom(issuer)
}
