package provision

import (
	"bytes"
	"cmp"
	"crypto/fips140"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"software.sslmate.com/src/go-pkcs12"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/keystore"
	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/persistence/limited"
)

// The files below the admin's directory are for clients. These files are derived from member-ca.pem and client.pem, and are stored next
// to them.
const (
	withCRLsFile    = "member-ca-crl.pem" // the truststore in standard PEM, once it has a CRL; package tlsconfig looks for this name
	trustP12File    = "member-ca.p12"     // keytool imports only the first certificate of a PEM file
	keyP12File      = "client.p12"        // Hadoop requires a keystore with a password
	keyPasswordFile = "client.p12.password"
)

// readTrust returns a truststore with all of its CRLs.
func readTrust(path ...string) (keystore.Contents, error) {
	name := filepath.Join(path...)
	trust, err := readPEM(name)
	if filepath.Base(name) != member.caFile() {
		return trust, err
	}
	complete, errComplete := readPEM(filepath.Dir(name), withCRLsFile)
	for _, der := range complete.CRLs {
		if !hasCRL(trust.CRLs, der) {
			trust.CRLs = append(trust.CRLs, der)
		}
	}
	return trust, errors.Join(err, errComplete)
}

// refreshTrust adds the existing truststore in a directory to the batch, so that it gets the CRLs and derived files that it lacks.
func (b *batch) refreshTrust(dir string) {
	trust, err := readTrust(b.dir, dir, member.caFile())
	if err == nil && len(trust.Trusted) > 0 {
		b.replace(public, encodePEM(trust.Trusted, trust.CRLs...), dir, member.caFile())
	}
}

// completeTrust adds the admin's truststore to the batch, and those of clients that have a CRL only in their second file.
func (b *batch) completeTrust() {
	dirs := []string{adminDir, clientDir(prometheusDir)}
	entries, _ := os.ReadDir(filepath.Join(b.dir, adminDir, clientsDir)) // there may be no clients
	for _, entry := range entries {
		dirs = append(dirs, clientDir(entry.Name()))
	}
	for _, dir := range dirs {
		own, _ := readPEM(b.dir, dir, member.caFile()) // refreshTrust skips an unreadable file
		complete, _ := readTrust(b.dir, dir, member.caFile())
		if !b.has(filepath.Join(dir, member.caFile())) && (dir == adminDir || len(own.CRLs) < len(complete.CRLs)) {
			b.refreshTrust(dir)
		}
	}
}

// convertForClients gives the keystores and truststores of clients their final form. Derived files precede their original, so an
// interrupted command loses no CRL, and its repetition writes them again.
func (b *batch) convertForClients() error {
	if len(b.files) > 0 {
		b.completeTrust()
	}
	planned := b.files
	b.files = nil
	for _, f := range planned {
		var err error
		switch dir, name := filepath.Dir(f.path), filepath.Base(f.path); {
		case !strings.HasPrefix(f.path, adminDir+string(filepath.Separator)):
		case name == member.caFile():
			f.data, err = b.splitTrust(dir, f.data)
		case name == client.keyStore() && dir != clientDir(prometheusDir):
			err = b.addKeyP12(dir, f.data)
		}
		if err != nil {
			return fmt.Errorf("convert %s: %w", filepath.Join(b.dir, f.path), err)
		}
		b.files = append(b.files, f)
	}
	return nil
}

// splitTrust adds the files that are derived from a truststore, and returns its form for clients.
func (b *batch) splitTrust(dir string, text []byte) ([]byte, error) {
	trust, err := keystore.Parse(text, "")
	if err != nil {
		return nil, err
	}
	if len(trust.CRLs) > 0 {
		b.replace(public, text, dir, withCRLsFile)
	}
	if dir != clientDir(prometheusDir) && b.mayReplaceP12(dir, trustP12File, "") {
		store, err := pkcs12.Passwordless.EncodeTrustStore(trust.Trusted, "") // Java opens it with any password
		if err != nil {
			return nil, err
		}
		b.replace(public, store, dir, trustP12File)
	}
	if b.hasStandardForm(dir) {
		if len(trust.CRLs) == 0 {
			text = append(encodePEM(trust.Trusted), standardFormNote...)
		}
		return text, nil
	}
	// Hosts must enforce the CRLs, but Java's CertificateFactory rejects a file with a CRL block. Package keystore reads these comments.
	text = encodePEM(trust.Trusted)
	for _, der := range trust.CRLs {
		text = fmt.Appendf(text, "# Troupe CRL: %s\n", base64.StdEncoding.EncodeToString(der))
	}
	return text, nil
}

// standardFormNote marks a truststore in the standard form until it has a CRL.
const standardFormNote = "# A revocation adds an X509 CRL to this file.\n"

// hasStandardForm reports whether the truststore in a directory has CRL blocks, or comes without PKCS12 files. It keeps that form,
// because programs may rely on it.
func (b *batch) hasStandardForm(dir string) bool {
	text, err := limited.ReadFile(filepath.Join(b.dir, dir, member.caFile()), limited.Keys)
	_, errP12 := os.Stat(filepath.Join(b.dir, adminDir, trustP12File))
	return err == nil && (bytes.Contains(text, []byte("X509 CRL")) || errors.Is(errP12, fs.ErrNotExist))
}

// addKeyP12 adds a PKCS12 copy of a new keystore. A renewal keeps the password, which is in the application's settings.
func (b *batch) addKeyP12(dir string, s []byte) error {
	stored, err := limited.ReadText(filepath.Join(b.dir, dir, keyPasswordFile), limited.Keys)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	password := cmp.Or(textfile.TrimSecret(stored), rand.Text())
	if !b.mayReplaceP12(dir, keyP12File, password) {
		return nil
	}
	issued, _ := keystore.Parse(s, "") // it has just been encoded
	// Older updates of Java 8 cannot decrypt PBES2. A stronger cipher would add little, because the password is stored next to the file.
	store, err := pkcs12.LegacyDES.Encode(issued.Keys[0].PrivateKey, issued.Keys[0].Leaf, nil, password)
	b.replace(secret, []byte(password+"\n"), dir, keyPasswordFile)
	b.replace(secret, store, dir, keyP12File)
	return err
}

// mayReplaceP12 reports whether a PKCS12 file may be written. A file with another password is the user's own, and causes a warning.
func (b *batch) mayReplaceP12(dir, name, password string) bool {
	path := filepath.Join(b.dir, dir, name)
	if fips140.Enforced() && name == keyP12File {
		b.warn("%s was not written, because it needs SHA-1, which FIPS 140-only mode forbids: use the PEM file", path)
		return false
	}
	old, _ := limited.ReadFile(path, limited.Keys) // writing the file reports the error
	var err error
	fips140.WithoutEnforcement(func() { _, _, _, err = pkcs12.DecodeChain(old, password) }) // this only recognizes the user's own file
	if errors.Is(err, pkcs12.ErrIncorrectPassword) {
		b.warn("%s was not updated, because it has an unknown password: update it yourself, or remove it and run troupe cert renew", path)
		return false
	}
	return true
}
