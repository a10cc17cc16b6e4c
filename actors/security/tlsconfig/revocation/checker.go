package revocation

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Options selects the sources that a Checker uses.
type Options struct {
	// Lists enables fetching CRLs from the certificates' distribution points.
	Lists bool
	// Responders enables querying the certificates' OCSP responders, with CRLs as the fallback.
	Responders bool
	// Now returns the current time. If it is nil, time.Now is used.
	Now func() time.Time
}

// Checker checks whether certificates have been revoked. It is safe for concurrent use.
type Checker struct {
	o          Options
	lists      cachedFetch[[]*List]
	responders *responders
}

// Reasons for rejecting a certificate. Errors of Check wrap one of them.
var (
	ErrRevoked = errors.New("was revoked")
	ErrUnknown = errors.New("was rejected because its revocation status is unknown")
)

// New creates a Checker.
func New(o Options) *Checker {
	if o.Now == nil {
		o.Now = time.Now
	}
	return &Checker{o: o, lists: newCache[[]*List](maxLists, o.Now), responders: newResponders(o.Now)}
}

// Check accepts a certificate if at least one of its chains contains no revoked certificate. Each chain must already be verified and
// must lead from the certificate to a trusted CA. The trusted CA itself is not checked. The local CRLs are consulted first, and
// certificates that they do not cover are checked online.
func (c *Checker) Check(ctx context.Context, chains [][]*x509.Certificate, local []*List) (err error) {
	for _, chain := range chains {
		if err = c.checkChain(ctx, chain, local); err == nil {
			return nil
		}
	}
	return err
}

// CheckListed returns an error that wraps ErrRevoked if a certificate of a verified chain is in the newest CRL of its issuer, even if that
// CRL has expired. Unlike Checker.Check, it accepts a certificate that no CRL covers.
func CheckListed(lists []*List, chain []*x509.Certificate, now time.Time) error {
	for i, cert := range chain[:len(chain)-1] {
		if !slices.ContainsFunc(lists, func(l *List) bool { return l.Has(cert) }) { // saves the verification of the signatures
			continue
		}
		if revoked, _ := lookUp(lists, cert, chain[i+1], now); revoked { // an error means that the status is unknown
			return fmt.Errorf("the certificate of %s %w", cert.Subject, ErrRevoked)
		}
	}
	return nil
}

func (c *Checker) checkChain(ctx context.Context, chain []*x509.Certificate, local []*List) error {
	for i, cert := range chain[:len(chain)-1] {
		if err := c.checkOne(ctx, cert, chain[i+1], local); err != nil {
			return fmt.Errorf("the certificate of %s %w", cert.Subject, err)
		}
	}
	return nil
}

func (c *Checker) checkOne(ctx context.Context, cert, issuer *x509.Certificate, local []*List) error {
	revoked, why := lookUp(local, cert, issuer, c.o.Now())
	if why == nil {
		return status(revoked)
	}
	if c.o.Responders {
		revoked, err := c.responders.query(ctx, cert, issuer)
		if err == nil {
			return status(revoked)
		}
		why = err
	}
	if c.o.Responders || c.o.Lists {
		return c.checkLists(ctx, cert, issuer, why)
	}
	return fmt.Errorf("%w: %w", ErrUnknown, why)
}

// checkLists checks a certificate against the CRLs at its distribution points. `before` is the error from the preceding OCSP check.
func (c *Checker) checkLists(ctx context.Context, cert, issuer *x509.Certificate, before error) error {
	why := errors.New("it has no CRL distribution point")
	for _, at := range cert.CRLDistributionPoints {
		lists, err := c.lists(ctx, at, func(ctx context.Context) ([]*List, time.Time, error) { return fetchLists(ctx, at, c.o.Now) })
		revoked := false
		if err == nil {
			revoked, err = lookUp(lists, cert, issuer, c.o.Now())
		}
		if err == nil {
			return status(revoked)
		}
		why = fmt.Errorf("%s: %w", at, err)
	}
	if c.o.Responders {
		why = fmt.Errorf("%w; %w", before, why)
	}
	return fmt.Errorf("%w: %w", ErrUnknown, why)
}

func (l *List) isFrom(cert *x509.Certificate) bool {
	return bytes.Equal(l.signed.Body.Issuer.FullBytes, cert.RawIssuer)
}

func status(revoked bool) error {
	if revoked {
		return ErrRevoked
	}
	return nil
}
