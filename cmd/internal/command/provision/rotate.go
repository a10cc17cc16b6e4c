package provision

import (
	"cmp"
	"crypto"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/keystore"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/revocation"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

const rotateLong = `Replaces the CAs in three steps, without a restart. After each step, run troupe apply, copy the changed
files to all clients, and check troupe status before you continue. You can stop after any step, and repeat each step.

  trust    Creates the new CAs, and adds them to member-ca.pem and client-ca.pem.
  issue    Renews all certificates that are not revoked. From now on, the new CAs issue all certificates.
  finish   Removes the old CAs and their keys. Certificates from them are rejected.

Between the steps, you can add hosts and issue, renew or revoke certificates. troupe cert list shows the next step.`

const copyTrust = "Copy admin/member-ca.pem to every client and to Prometheus. For Java, use admin/member-ca.p12, which has all CAs."

var rotationSteps = map[string]string{
	"trust": copyTrust + "\nWhen all machines have the files, run: troupe cert rotate-ca issue",
	"issue": "Copy the files of every client and of Prometheus. troupe cert list shows the certificates.\n" +
		"When all machines have the files, run: troupe cert rotate-ca finish",
	"finish": copyTrust,
}

// rotationFile exists only during a rotation. It has the certificates and keys of the old CA and of the new CA, in that order.
func (k kind) rotationFile() string { return string(k) + "-ca-rotation.key" }

// An authority is the state of one kind's CAs and of their truststore.
type authority struct {
	kind      kind
	current   *ca // issues new certificates
	old, next *ca // nil except during a rotation; current is one of them

	trusted []*x509.Certificate
	crls    [][]byte
	known   []*x509.Certificate // trusted, as it was loaded
}

func loadAuthority(dir string, k kind) (*authority, error) {
	current, errCA := loadCA(dir, k)
	trust, errTrust := readTrust(dir, adminDir, k.caFile())
	rotation, errRotation := readPEM(dir, adminDir, k.rotationFile())
	a := &authority{kind: k, current: current, trusted: slices.Clone(trust.Trusted), crls: trust.CRLs, known: trust.Trusted}
	switch keys := rotation.Keys; {
	case len(keys) == 2:
		a.old, a.next = &ca{k, keys[0].Leaf, keys[0].PrivateKey.(crypto.Signer)}, &ca{k, keys[1].Leaf, keys[1].PrivateKey.(crypto.Signer)}
	case len(rotation.Trusted) > 0:
		errRotation = fmt.Errorf("read %s: expected the keys of two CAs", filepath.Join(dir, adminDir, k.rotationFile()))
	}
	return a, errors.Join(errCA, errTrust, errRotation)
}

// signers returns the CAs whose keys are available.
func (a *authority) signers() []*ca {
	if a.next != nil {
		return []*ca{a.old, a.next}
	}
	return []*ca{a.current}
}

// switched reports whether the new CA of a rotation issues the certificates.
func (a *authority) switched() bool { return a.next != nil && a.current.cert.Equal(a.next.cert) }

// withAdditions returns the truststore with the CAs and CRLs that only a copy of it has.
func (a *authority) withAdditions(own keystore.Contents) []byte {
	ours := slices.Concat(a.known, a.trusted)
	added := slices.DeleteFunc(own.Trusted, func(c *x509.Certificate) bool { return slices.ContainsFunc(ours, c.Equal) })
	crls := slices.DeleteFunc(own.CRLs, func(der []byte) bool {
		_, err := revocation.ParseLists(der)
		return err != nil || a.covers(der)
	})
	return encodePEM(slices.Concat(a.trusted, added), slices.Concat(a.crls, crls)...)
}

// publish adds the truststore and the holders' copies to a batch. A copy keeps the CAs and CRLs that only it has. The original is
// written last, so that the next command completes an interrupted one. The current CA comes first, as release 0.7 also writes it.
func (a *authority) publish(b *batch, holders []holder) error {
	for _, issuer := range a.signers() {
		if err := a.mergeCRLs(issuer); err != nil {
			return err
		}
	}
	a.trusted = appendNew([]*x509.Certificate{a.current.cert}, a.trusted...)
	for _, h := range holders {
		path := filepath.Join(filepath.Dir(h.path()), a.kind.caFile())
		if _, err := os.Stat(filepath.Join(b.dir, path)); err != nil {
			continue
		}
		own, _ := readTrust(b.dir, path) // a damaged copy is repaired
		b.replace(public, a.withAdditions(own), path)
	}
	b.replace(public, encodePEM(a.trusted, a.crls...), adminDir, a.kind.caFile())
	return nil
}

func (c *certCommand) rotate(cmd *cobra.Command, args []string) error {
	step, kinds := args[0], []kind{member, client}
	if c.only != "" {
		kinds = []kind{kind(c.only)}
	}
	switch err := checkDays(cmd.Flags()); {
	case err != nil:
		return cmdline.UsageError{Err: err}
	case rotationSteps[step] == "":
		return cmdline.Usagef("invalid step %q; allowed: trust, issue, finish", step)
	case kinds[0] != member && kinds[0] != client:
		return cmdline.Usagef("invalid --ca %q; allowed: member, client", c.only)
	case step != "issue" && cmd.Flags().Changed("days"):
		return cmdline.Usagef("--days applies only to the step issue")
	}
	s, l, holders, err := c.load()
	if err != nil {
		return err
	}
	b := &batch{dir: c.dir}
	switched := true
	for _, k := range kinds {
		a, err := loadAuthority(c.dir, k)
		switch {
		case err != nil:
		case step == "trust":
			err = a.trustNext(b)
		case a.next == nil:
			continue
		case step == "issue":
			err = c.issueAll(b, l, a, a.remaining(b, l, holders))
		default:
			err = a.finish(b, a.remaining(b, l, holders))
		}
		if err != nil {
			return err
		}
		if err := a.publish(b, l.with(holders)); err != nil {
			return err
		}
		switched = switched && a.switched()
	}
	if len(b.files) == 0 && step == "issue" {
		return errors.New("no rotation is in progress: start one with troupe cert rotate-ca trust")
	}
	if len(b.files) == 0 {
		return commit(cmd, b, "No rotation is in progress.\n")
	}
	b.checkMembers(s, holders)
	advice := rotationSteps[step]
	if step == "trust" && switched {
		advice = "The step issue is done too. " + rotationSteps["issue"]
	}
	return commit(cmd, b, fmt.Sprintf("The step %s is done in %s. %s\n%s\n", step, c.dir, s.applyAdvice(c.dir, false), advice))
}

func (a *authority) trustNext(b *batch) error {
	if a.next == nil {
		next, _, err := newCA(a.kind, Now(), tlsconfig.Replaces+a.current.cert.Subject.CommonName)
		if err != nil {
			return err
		}
		oldKey, errOld := encodeKey(a.current.key)
		nextKey, errNext := encodeKey(next.key)
		if err := errors.Join(errOld, errNext); err != nil {
			return err
		}
		a.old, a.next = a.current, next
		both := slices.Concat(certificatePEM(a.old.cert.Raw), oldKey, certificatePEM(next.cert.Raw), nextKey)
		b.replace(secret, both, adminDir, a.kind.rotationFile())
	}
	a.trusted = appendNew(a.trusted, a.next.cert)
	return nil
}

// remaining returns the holders that still need a certificate from the new CA. They include clients whose files were moved away. A member
// that only the ledger knows gets a warning instead, because it may have been removed from the ensemble.
func (a *authority) remaining(b *batch, l *ledger, holders []holder) []holder {
	return slices.DeleteFunc(l.with(holders), func(h holder) bool {
		certs := l.of(h)
		if h.kind != a.kind || len(certs) == 0 {
			return h.kind != a.kind
		}
		last := certs[len(certs)-1]
		switch {
		case l.listed(last), a.switched() && a.next.hasIssued(last):
			return true
		case slices.Contains(holders, h):
			return false
		case Now().After(last.NotAfter), !a.old.hasIssued(last) && !a.next.hasIssued(last):
			return true
		case h.kind == member:
			b.warn("the member %s has no directory and gets no new certificate: if it is still in use, run troupe cert member %[1]s", h.name)
		}
		return h.kind == member
	})
}

// issueAll writes the CA's key after the keystores, so that an interrupted step starts over.
func (c *certCommand) issueAll(b *batch, l *ledger, a *authority, holders []holder) error {
	if !slices.ContainsFunc(a.trusted, a.next.cert.Equal) {
		return errors.New("the previous step was interrupted: repeat troupe cert rotate-ca trust")
	}
	key, err := encodeKey(a.next.key)
	if err != nil {
		return err
	}
	for _, h := range holders {
		keyStore, err := a.next.issue(l.subject(h, nil), cmp.Or(c.renewDays, l.lifetime(h)), Now())
		if err != nil {
			return err
		}
		b.replace(secret, keyStore, h.path())
	}
	a.current = a.next
	b.replace(secret, key, adminDir, a.kind.caKeyFile())
	return nil
}

func (a *authority) finish(b *batch, remaining []holder) error {
	if !a.switched() || len(remaining) > 0 {
		return fmt.Errorf("certificates still depend on the old %s CA: run troupe cert rotate-ca issue, and install its files first", a.kind)
	}
	a.trusted = slices.DeleteFunc(a.trusted, a.old.cert.Equal) // its CRLs remain as the record of who is revoked
	b.obsolete = append(b.obsolete, filepath.Join(adminDir, a.kind.rotationFile()))
	return nil
}
