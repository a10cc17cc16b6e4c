package provision

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/keystore"
)

// Lists of certificates in the admin's directory. They only grow.
const (
	issuedFile  = "issued.pem"
	revokedFile = "revoked-certificates.pem"
)

const revokeLong = `Revokes all certificates that were issued to the named members and clients, or the certificate in a file. The command
adds a CRL to member-ca.pem or client-ca.pem, in every directory that has that file. Copy it to each host. Within seconds, the host
rejects the certificates on all ports and closes their connections. It needs no restart, and the revocation never expires.

To replace a certificate whose key has leaked, run troupe cert renew NAME, install the new file, and revoke NAME with --superseded.`

// readPEM returns the contents of a file. A missing file is empty.
func readPEM(path ...string) (keystore.Contents, error) {
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return keystore.Contents{}, err
	}
	c, err := keystore.Parse(text, "")
	if err := errors.Join(append(c.Omitted, err)...); err != nil {
		return c, fmt.Errorf("read %s: %w", filepath.Join(path...), err)
	}
	return c, nil
}

func encodePEM(certs []*x509.Certificate, crls ...[]byte) (text []byte) {
	for _, cert := range certs {
		text = append(text, certificatePEM(cert.Raw)...)
	}
	for _, der := range crls {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "X509 CRL", Bytes: der})...)
	}
	return text
}

// appendNew appends the certificates that list does not contain yet.
func appendNew(list []*x509.Certificate, certs ...*x509.Certificate) []*x509.Certificate {
	for _, cert := range certs {
		if !slices.ContainsFunc(list, cert.Equal) {
			list = append(list, cert)
		}
	}
	return list
}

// recordIssued adds the certificates that the batch writes or replaces to issuedFile, so that they can be revoked without their files.
func (b *batch) recordIssued() error {
	var certs []*x509.Certificate
	for _, f := range b.files {
		if name := filepath.Base(f.path); name == member.keyStore() || name == client.keyStore() {
			old, _ := readPEM(b.dir, f.path)        // a renewal also repairs a damaged file
			issued, _ := keystore.Parse(f.data, "") // it has just been encoded
			certs = slices.Concat(certs, old.Trusted, issued.Trusted)
		}
	}
	if len(certs) == 0 {
		return nil
	}
	known, err := readPEM(b.dir, adminDir, issuedFile)
	record := file{path: filepath.Join(adminDir, issuedFile), mode: public, data: encodePEM(appendNew(known.Trusted, certs...)), replace: true}
	b.files = slices.Insert(b.files, 0, record)
	return err
}

// A ledger has the certificates that were issued, oldest first, and those that were revoked.
type ledger struct {
	dir             string
	issued, revoked []*x509.Certificate
}

func loadLedger(dir string) (*ledger, error) {
	issued, errIssued := readPEM(dir, adminDir, issuedFile)
	revoked, errRevoked := readPEM(dir, adminDir, revokedFile)
	return &ledger{dir, issued.Trusted, revoked.Trusted}, errors.Join(errIssued, errRevoked)
}

// holderOf returns the holder of a certificate that this package has issued.
func holderOf(cert *x509.Certificate) holder {
	for _, h := range alternativeNames(cert) {
		if memberSubject(h).name == cert.Subject.CommonName {
			return holder{member, string(h)}
		}
	}
	return holder{client, cert.Subject.CommonName}
}

// of returns the known certificates of a holder. The current one is the last.
func (l *ledger) of(h holder) []*x509.Certificate {
	current, _ := readCertificate(filepath.Join(l.dir, h.path())) // the file may have been moved to its machine
	certs := slices.DeleteFunc(slices.Clone(l.issued), func(cert *x509.Certificate) bool {
		owner := holderOf(cert)
		return owner.kind != h.kind || !owner.is(h.name) || cert.Equal(current)
	})
	if current != nil {
		certs = append(certs, current)
	}
	return certs
}

// isRevoked reports whether the current certificate of a holder is revoked.
func (l *ledger) isRevoked(h holder) bool {
	certs := l.of(h)
	return len(certs) > 0 && slices.ContainsFunc(l.revoked, certs[len(certs)-1].Equal)
}

// named returns the certificates that an argument of revoke selects.
func (c *certCommand) named(l *ledger, holders []holder, name string) ([]*x509.Certificate, error) {
	holders = slices.Clone(holders)
	for _, cert := range l.issued {
		holders = append(holders, holderOf(cert))
	}
	holders = slices.DeleteFunc(holders, func(h holder) bool { return !h.is(name) })
	switch {
	case len(holders) == 0 && !c.superseded:
		cert, err := readCertificate(name)
		if !errors.Is(err, fs.ErrNotExist) {
			return []*x509.Certificate{cert}, err
		}
		fallthrough
	case len(holders) == 0:
		return nil, fmt.Errorf("no member or client in %s is named %q: troupe cert list shows the names", c.dir, name)
	case slices.ContainsFunc(holders, func(h holder) bool { return h.kind != holders[0].kind }):
		return nil, fmt.Errorf("%q is both a member and a client: name the file of the certificate instead", name)
	}
	certs := l.of(holders[0])
	if c.superseded && len(certs) > 0 {
		certs = certs[:len(certs)-1]
	}
	if len(certs) == 0 {
		return nil, fmt.Errorf("%s has no record of such a certificate of %s: name a copy of its file instead, or use troupe cert rotate-ca",
			c.dir, name)
	}
	return certs, nil
}

func (c *certCommand) revoke(cmd *cobra.Command, names []string) error {
	s, l, holders, err := c.load()
	if err != nil {
		return err
	}
	var selected []*x509.Certificate
	for _, name := range names {
		certs, err := c.named(l, holders, name)
		if err != nil {
			return err
		}
		selected = appendNew(selected, certs...)
	}
	l.revoked = appendNew(l.revoked, selected...)
	ofMember := slices.ContainsFunc(selected, func(cert *x509.Certificate) bool { return holderOf(cert).kind == member })
	out := slices.DeleteFunc(slices.Clone(s.Hosts), func(h host) bool {
		return indexOf(s.Observers, h) >= 0 || !l.isRevoked(holder{member, string(h)})
	})
	if ofMember && 2*len(out) >= s.voters() {
		return fmt.Errorf("the ensemble would lose its quorum without the current certificates of %v: renew them, install the new files and "+
			"pass --superseded, or first drop lost hosts with troupe init --remove", out)
	}

	b := &batch{dir: c.dir}
	b.replace(public, encodePEM(l.revoked), adminDir, revokedFile)
	var report bytes.Buffer
	var changed []kind
	for _, k := range []kind{member, client} {
		a, err := loadAuthority(c.dir, k)
		if err != nil {
			return err
		}
		for _, issuer := range a.signers() {
			certs := l.covered(a, issuer, selected)
			if len(certs) == 0 {
				continue
			}
			if err := a.list(issuer, l.covered(a, issuer, l.revoked)); err != nil {
				return err
			}
			for _, cert := range certs {
				fmt.Fprintf(&report, "Revoked the certificate of %s %s with the serial number %X.\n", k, holderOf(cert).name, cert.SerialNumber)
			}
			changed = append(changed, k)
		}
		if slices.Contains(changed, k) {
			if err := a.publish(b); err != nil {
				return err
			}
			fmt.Fprintf(&report, "Copy %s to every host. No restart is needed.\n", k.caFile())
		}
	}
	if len(changed) == 0 {
		return fmt.Errorf("nothing to revoke: none of the certificates was issued by a CA in %s", c.dir)
	}
	return commit(cmd, b, report.String())
}

func (c *ca) hasIssued(cert *x509.Certificate) bool {
	return !cert.IsCA && cert.CheckSignatureFrom(c.cert) == nil
}

// covered returns the certificates that belong in the CRL of issuer: its own, and those of the CAs that a rotation has removed. The latter
// may still have open connections.
func (l *ledger) covered(a *authority, issuer *ca, certs []*x509.Certificate) []*x509.Certificate {
	return slices.DeleteFunc(slices.Clone(certs), func(cert *x509.Certificate) bool {
		hasCA := slices.ContainsFunc(a.signers(), func(c *ca) bool { return c.hasIssued(cert) })
		inherited := !hasCA && holderOf(cert).kind == a.kind && slices.ContainsFunc(l.issued, cert.Equal)
		return !inherited && !issuer.hasIssued(cert)
	})
}

// list replaces the CRL of issuer with one that lists revoked. That list only grows, so its length serves as the number of the CRL.
func (a *authority) list(issuer *ca, revoked []*x509.Certificate) error {
	now := Now()
	template := &x509.RevocationList{
		Number: big.NewInt(int64(len(revoked))), ThisUpdate: issuer.cert.NotBefore, NextUpdate: issuer.cert.NotAfter,
	}
	for _, cert := range revoked {
		entry := x509.RevocationListEntry{SerialNumber: cert.SerialNumber, RevocationTime: now}
		template.RevokedCertificateEntries = append(template.RevokedCertificateEntries, entry)
	}
	for _, der := range a.crls {
		old, err := x509.ParseRevocationList(der)
		if err == nil && old.CheckSignatureFrom(issuer.cert) == nil && old.Number != nil && old.Number.Cmp(template.Number) == 0 {
			return nil // a repeated command leaves the file as it is
		}
	}
	der, err := x509.CreateRevocationList(rand.Reader, template, issuer.cert, issuer.key)
	if err != nil {
		return fmt.Errorf("sign the CRL of the %s CA: %w", a.kind, err)
	}
	a.crls = append(withoutCRLsOf(a.crls, issuer.cert), der)
	return nil
}
