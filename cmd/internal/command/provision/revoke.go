package provision

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/keystore"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/revocation"
	"github.com/troupekeeper/troupe/persistence/limited"
)

// issuedFile is the list of all certificates in the admin's directory. It only grows.
const issuedFile = "issued.pem"

const revokeLong = `Revokes all recorded certificates of the named members and clients, or the certificate in a file. The command
updates the CRL in each host's member-ca.pem or client-ca.pem. troupe apply installs that file. Within seconds, the host
rejects the certificates on all ports and closes their connections. It needs no restart, and the revocation never expires.
In DIR/admin/member-ca.pem, only Troupe sees the CRL. Other programs find it in member-ca-crl.pem.

To replace a certificate whose key has leaked, run troupe cert renew NAME, give a client its new file, and revoke NAME with --superseded.

DIR/admin/issued.pem records the certificates, so their files need not exist. One that it lacks stays valid until you revoke a copy of
its file or replace the CAs. The command refuses to revoke the current certificates of half of the voters or more.
troupe cert renew skips a revoked holder unless you name it, and troupe cert client accepts its name once its directory is deleted.`

// readPEM returns the contents of a file. A missing file is empty.
func readPEM(path ...string) (keystore.Contents, error) {
	text, err := limited.ReadFile(filepath.Join(path...), limited.Keys)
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

// A ledger has the certificates that were issued, oldest first, and the CRLs of both truststores, which are the only record of revocations.
type ledger struct {
	dir    string
	issued []*x509.Certificate
	lists  []*revocation.List
	cas    []*x509.Certificate
}

func loadLedger(dir string) (*ledger, error) {
	issued, failed := readPEM(dir, adminDir, issuedFile)
	l := &ledger{dir: dir, issued: issued.Trusted}
	for _, k := range []kind{member, client} {
		path := filepath.Join(dir, adminDir, k.caFile())
		trust, err := readTrust(path)
		failed = errors.Join(failed, err)
		l.cas = append(l.cas, trust.Trusted...)
		for _, der := range trust.CRLs {
			lists, err := revocation.ParseLists(der)
			l.lists = append(l.lists, lists...)
			if err != nil {
				failed = errors.Join(failed, fmt.Errorf("%s has an unusable CRL: restore the file from a host's copy: %w", crlSource(path, der), err))
			}
		}
	}
	return l, failed
}

// crlSource returns the file from which readTrust has taken a CRL of a truststore.
func crlSource(path string, der []byte) string {
	if own, _ := readPEM(path); hasCRL(own.CRLs, der) {
		return path
	}
	return filepath.Join(filepath.Dir(path), withCRLsFile)
}

// listed reports whether a certificate is revoked. The serial numbers of this package are random, so the issuer does not matter.
func (l *ledger) listed(cert *x509.Certificate) bool {
	return slices.ContainsFunc(l.lists, func(list *revocation.List) bool { return list.Has(cert) })
}

// with returns holders, followed by those that only the ledger knows.
func (l *ledger) with(holders []holder) []holder {
	holders = slices.Clone(holders)
	for _, cert := range l.issued {
		if h := holderOf(cert); !slices.ContainsFunc(holders, func(o holder) bool { return o.kind == h.kind && o.is(h.name) }) {
			holders = append(holders, h)
		}
	}
	return holders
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
	return len(certs) > 0 && l.listed(certs[len(certs)-1])
}

// named returns the certificates that an argument of revoke selects.
func (c *certCommand) named(l *ledger, holders []holder, name string) ([]*x509.Certificate, error) {
	holders = slices.DeleteFunc(l.with(holders), func(h holder) bool { return !h.is(name) })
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
	b := &batch{dir: c.dir}
	var report bytes.Buffer
	revoked := selected
	ofMember := false
	for _, k := range []kind{member, client} {
		a, err := loadAuthority(c.dir, k)
		if err != nil {
			return err
		}
		var others []*x509.Certificate
		for _, cert := range selected {
			issuer := l.revoker(a, cert)
			if issuer == nil {
				others = append(others, cert)
				continue
			}
			if err := l.add(a, issuer, cert); err != nil {
				return err
			}
			fmt.Fprintf(&report, "Revoked the certificate of %s %s with the serial number %X.\n", k, displayName(cert), cert.SerialNumber)
		}
		if len(others) == len(selected) {
			continue
		}
		selected, ofMember = others, ofMember || k == member
		if err := a.publishCRLs(b, s, l.with(holders)); err != nil {
			return err
		}
	}
	if len(selected) > 0 {
		return fmt.Errorf("nothing was revoked, because no CA in %s has issued the certificate of %s", c.dir, displayName(selected[0]))
	}
	out := slices.DeleteFunc(slices.Clone(s.Hosts), func(h host) bool {
		return indexOf(s.Observers, h) >= 0 || !l.isRevoked(holder{member, string(h)})
	})
	if ofMember && 2*len(out) >= s.voters() {
		return fmt.Errorf("the ensemble would lose its quorum without the current certificates of %v: renew them, install the new files and "+
			"pass --superseded, or first drop lost hosts with troupe init --remove", out)
	}
	b.checkMembers(s, holders)
	return commit(cmd, b, l.installFirst(l.with(holders), revoked)+report.String()+s.applyAdvice(c.dir, false))
}

// revokeHosts revokes all known certificates of hosts that leave the ensemble. The settings list the remaining hosts.
func (b *batch) revokeHosts(hosts []host, s *settings, a *authority) error {
	l, errLedger := loadLedger(b.dir)
	holders, errHolders := holdersIn(b.dir, s)
	if err := errors.Join(errLedger, errHolders); err != nil {
		return err
	}
	for _, h := range hosts {
		certs := l.of(holder{member, string(h)})
		if len(certs) == 0 {
			b.risk("%s has no record of a certificate of %s: pass a copy of its file to troupe cert revoke, or use troupe cert rotate-ca", b.dir, h)
		}
		for _, cert := range certs {
			if issuer := l.revoker(a, cert); issuer == nil {
				b.risk("%s has a certificate from another CA, with the serial number %X: revoke it there", h, cert.SerialNumber)
			} else if err := l.add(a, issuer, cert); err != nil {
				return err
			}
		}
	}
	b.checkMembers(s, holders)
	return a.publishCRLs(b, s, l.with(holders))
}

// publishCRLs is like publish, after certificates have been revoked.
func (a *authority) publishCRLs(b *batch, s *settings, holders []holder) error {
	if !s.RecordsIssued && len(a.signers()[0].cert.Subject.OrganizationalUnit) == 0 { // only a CA from a rotation has a unit
		b.warn("%s has no record of its first certificates: those that were replaced, or whose files are gone, "+
			"stay valid until you revoke a copy of the file or run troupe cert rotate-ca", b.dir)
	}
	b.replace(public, encodePEM(a.trusted, a.crls...), adminDir, a.kind.caFile()) // first, so that a repeated command finds these CRLs
	return a.publish(b, holders)
}

// installFirst returns advice for the clients that have a valid successor of a revoked certificate, because they may not use it yet.
func (l *ledger) installFirst(holders []holder, revoked []*x509.Certificate) (text string) {
	for _, h := range holders {
		owns := func(cert *x509.Certificate) bool { return holderOf(cert).kind == h.kind && h.is(holderOf(cert).name) }
		if h.kind == client && slices.ContainsFunc(revoked, owns) && len(l.of(h)) > 0 && !l.isRevoked(h) {
			text += fmt.Sprintf("First install %s, before you change the hosts. Otherwise the client %s is locked out.\n",
				filepath.Join(l.dir, h.path()), h.name)
		}
	}
	return text
}

func displayName(cert *x509.Certificate) string {
	return cmp.Or(holderOf(cert).name, cert.Subject.String(), "(no subject)")
}

func (c *ca) hasIssued(cert *x509.Certificate) bool {
	return !cert.IsCA && cert.CheckSignatureFrom(c.cert) == nil
}

// revoker returns the CA of a that can revoke a certificate, or nil. The current CA stands in for those that a rotation has removed,
// because their certificates may still have open connections.
func (l *ledger) revoker(a *authority, cert *x509.Certificate) *ca {
	for _, issuer := range a.signers() {
		if issuer.hasIssued(cert) {
			return issuer
		}
	}
	if holderOf(cert).kind == a.kind && slices.ContainsFunc(l.issued, cert.Equal) {
		return a.current
	}
	return nil
}

// add adds a certificate to the CRL of a CA.
func (l *ledger) add(a *authority, issuer *ca, cert *x509.Certificate) error {
	if l.listed(cert) {
		return nil
	}
	if err := a.mergeCRLs(issuer, x509.RevocationListEntry{SerialNumber: cert.SerialNumber, RevocationTime: Now()}); err != nil {
		return err
	}
	lists, err := revocation.ParseLists(a.crls[len(a.crls)-1])
	l.lists = append(l.lists, lists...)
	return err
}
