package provision

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"math/big"
	"slices"
)

func hasCRL(crls [][]byte, der []byte) bool {
	return slices.ContainsFunc(crls, func(other []byte) bool { return bytes.Equal(der, other) })
}

// signedBy returns those of the CRLs that a CA has signed.
func signedBy(issuer *x509.Certificate, crls ...[]byte) (lists []*x509.RevocationList) {
	for _, der := range crls {
		list, err := x509.ParseRevocationList(der) // another CA's CRL may be signed with SHA-1, whose check panics in FIPS 140-only mode
		if err == nil && bytes.Equal(list.RawIssuer, issuer.RawSubject) && list.CheckSignatureFrom(issuer) == nil {
			lists = append(lists, list)
		}
	}
	return lists
}

// entriesOf returns the entries of CRLs in the order of their serial numbers, each once.
func entriesOf(lists ...*x509.RevocationList) (entries []x509.RevocationListEntry) {
	for _, list := range lists {
		entries = append(entries, list.RevokedCertificateEntries...)
	}
	slices.SortStableFunc(entries, func(a, b x509.RevocationListEntry) int { return a.SerialNumber.Cmp(b.SerialNumber) })
	return slices.CompactFunc(entries, func(a, b x509.RevocationListEntry) bool { return a.SerialNumber.Cmp(b.SerialNumber) == 0 })
}

// mergeCRLs replaces the CRLs of a CA by one that has all of their entries and the added ones. OpenSSL reads only one CRL for each CA.
func (a *authority) mergeCRLs(issuer *ca, added ...x509.RevocationListEntry) error {
	old := signedBy(issuer.cert, a.crls...)
	if len(old) <= 1 && len(added) == 0 {
		return nil
	}
	number := new(big.Int)
	for _, list := range old {
		if list.Number != nil && list.Number.Cmp(number) > 0 {
			number.Set(list.Number)
		}
		a.crls = slices.DeleteFunc(a.crls, func(der []byte) bool { return bytes.Equal(der, list.Raw) })
	}
	der, err := x509.CreateRevocationList(rand.Reader, &x509.RevocationList{
		Number: number.Add(number, big.NewInt(1)), ThisUpdate: issuer.cert.NotBefore, NextUpdate: issuer.cert.NotAfter,
		RevokedCertificateEntries: append(entriesOf(old...), added...),
	}, issuer.cert, issuer.key)
	if err != nil {
		return fmt.Errorf("sign the CRL of the %s CA: %w", a.kind, err)
	}
	a.crls = append(a.crls, der)
	return nil
}

// covers reports whether the authority's CRLs revoke everything that another CRL does, so that the latter can be dropped.
func (a *authority) covers(der []byte) bool {
	return hasCRL(a.crls, der) || slices.ContainsFunc(a.known, func(issuer *x509.Certificate) bool {
		ours, other := signedBy(issuer, a.crls...), signedBy(issuer, der)
		return len(other) > 0 && len(entriesOf(slices.Concat(ours, other)...)) == len(entriesOf(ours...))
	})
}
