package tlsconfig

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/internal/certpath"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/keystore"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/revocation"
	"github.com/troupekeeper/troupe/messages/textfile"
)

// Store is a keystore or truststore: a file with certificates and, optionally, private keys.
type Store struct {
	Path string
	// Type is PEM, PKCS12 or JKS. Empty means auto-detect. As in Java, PKCS12 and JKS are interchangeable.
	Type string
	// Password protects the file and its private keys. Empty means none.
	Password string
	// PasswordPath is the path of a file that contains the password. It takes precedence over Password. See textfile.TrimSecret.
	PasswordPath string
	// KeyPath is the path of a PEM file with the private key, if the key is not in Path.
	KeyPath string
}

// String returns the file names, without the password.
func (s Store) String() string {
	if s.KeyPath != "" && s.KeyPath != s.Path {
		return s.Path + " and " + s.KeyPath
	}
	return s.Path
}

func (s Store) password(f files) (string, error) {
	if s.PasswordPath == "" {
		return s.Password, nil
	}
	str, err := f.read(s.PasswordPath)
	if err == nil {
		str, err = textfile.Decode(str)
	}
	if err != nil {
		return "", fmt.Errorf("password file: %w", err)
	}
	return textfile.TrimSecret(str), nil
}

func (s Store) read(f files) (keystore.Contents, error) {
	if err := s.refuseBCFKS(); err != nil {
		return keystore.Contents{}, err
	}
	file, err := f.read(s.Path)
	if err != nil {
		return keystore.Contents{}, err
	}
	if err := s.checkType(keystore.KindOf(file)); err != nil {
		return keystore.Contents{}, fmt.Errorf("%s: %w", s.Path, err)
	}
	if s.KeyPath != "" && s.KeyPath != s.Path {
		key, err := f.read(s.KeyPath)
		if err != nil {
			return keystore.Contents{}, err
		}
		file = append(append(keystore.AsPEM(file), '\n'), keystore.AsPEM(key)...)
	}
	password, err := s.password(f)
	if err != nil {
		return keystore.Contents{}, fmt.Errorf("%s: %w", s, err)
	}
	c, err := keystore.Parse(file, password)
	// A password from a variable is decoded only now, because the file may have been created with the same variable.
	if decoded := textfile.TrimSecret(password); decoded != password && (err != nil || c.Skipped != nil) {
		if second, failed := keystore.Parse(file, decoded); failed == nil && (err != nil || second.Skipped == nil) {
			c, err = second, nil
		}
	}
	if err != nil {
		return c, fmt.Errorf("%s: %w", s, err)
	}
	return c, nil
}

func (s Store) refuseBCFKS() error {
	if s.Type != "BCFKS" && (s.Type != "" || !strings.EqualFold(filepath.Ext(s.Path), ".bcfks")) {
		return nil
	}
	to := strings.TrimSuffix(s.Path, filepath.Ext(s.Path)) + ".p12"
	return fmt.Errorf("%s: the BCFKS format is not supported; convert the file to PKCS12 with: keytool -importkeystore -srckeystore %s "+
		"-srcstoretype BCFKS -destkeystore %s -deststoretype PKCS12 -providerclass org.bouncycastle.jcajce.provider.BouncyCastleFipsProvider "+
		"-providerpath bc-fips.jar", s.Path, s.Path, to)
}

// checkType compares the configured type with the detected format.
func (s Store) checkType(is keystore.Kind) error {
	text := is == keystore.PEM
	switch s.Type {
	case "":
		return nil
	case "PEM":
		if !text {
			return fmt.Errorf("the file is %s, but its type is configured as PEM: set the type to %s", is, is)
		}
	case "PKCS12", "JKS":
		if text {
			return fmt.Errorf("not a %s file: if it is a PEM file, set the type to PEM", s.Type)
		}
	default:
		return fmt.Errorf("unsupported store type %q: use PEM, PKCS12 or JKS", s.Type)
	}
	return nil
}

// readKeys returns the private keys. The handshake selects one that the peer supports.
func (s Store) readKeys(f files) ([]tls.Certificate, error) {
	if s.Path == "" {
		return nil, nil
	}
	c, err := s.read(f)
	// A Kubernetes TLS Secret stores the certificate and its key in two files.
	if err == nil && len(c.Keys) == 0 && c.Skipped == nil && s.KeyPath == "" && filepath.Base(s.Path) == "tls.crt" {
		s.KeyPath = filepath.Join(filepath.Dir(s.Path), "tls.key")
		c, err = s.read(f)
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrKey, err)
	case len(c.Keys) > 0:
		return c.Keys, nil
	case c.Skipped != nil:
		return nil, fmt.Errorf("%w: %s: %w", ErrKey, s, c.Skipped)
	}
	return nil, fmt.Errorf("%w: %s: the file contains no private key", ErrKey, s)
}

// errNothingTrusted is returned when a keystore is configured as a truststore by mistake.
var errNothingTrusted = errors.New("the file contains no trusted certificates, only private keys with their own certificates: add CA " +
	"certificates with keytool -importcert")

// authorities holds the trusted CAs.
type authorities struct {
	pool    *x509.CertPool    // nil means the system's CAs
	anchors certpath.Anchors  // the same certificates as in pool
	last    *x509.Certificate // the certificate that expires last
	all     []*x509.Certificate
	lists   [][]*revocation.List // the CRLs in the file, each in a group of its own
	crls    [][]byte             // the same CRLs in DER form
	badCRL  error                // why one of them is unusable
	sum     [sha256.Size]byte    // identifies the certificates and CRLs, in any order
	omitted []error              // one error for each certificate of the file that is not trusted
}

func (s Store) readAuthorities(f files) (a authorities, err error) {
	if s.Path == "" {
		return a, nil
	}
	c, err := s.readTrusted(f)
	if err != nil {
		return a, err
	}
	// A client's copy of member-ca.pem may lack its CRLs, which troupe init has then written to a second file.
	if filepath.Base(s.Path) == "member-ca.pem" {
		complete, err := Store{Path: filepath.Join(filepath.Dir(s.Path), "member-ca-crl.pem")}.read(f)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return a, fmt.Errorf("%w: %w", ErrTrust, err)
		}
		c.CRLs = append(c.CRLs, complete.CRLs...)
	}
	a.pool, a.anchors, a.all = x509.NewCertPool(), certpath.NewAnchors(c.Trusted), c.Trusted
	parts := slices.Clone(c.CRLs)
	for _, cert := range c.Trusted {
		parts = append(parts, cert.Raw)
		a.pool.AddCert(cert)
		if a.last == nil || cert.NotAfter.After(a.last.NotAfter) {
			a.last = cert
		}
	}
	slices.SortFunc(parts, bytes.Compare)
	a.sum = sha256.Sum256(slices.Concat(slices.CompactFunc(parts, bytes.Equal)...))
	for _, der := range c.CRLs {
		lists, err := revocation.ParseLists(der)
		if err != nil {
			a.badCRL = fmt.Errorf("a CRL is unusable, so it revokes nothing: %w", err)
			c.Omitted = append(c.Omitted, a.badCRL)
			continue
		}
		a.lists = append(a.lists, lists)
		a.crls = append(a.crls, der)
	}
	for _, err := range c.Omitted {
		a.omitted = append(a.omitted, fmt.Errorf("%s: %w", s, err))
	}
	return a, nil
}

func (s Store) readTrusted(f files) (keystore.Contents, error) {
	c, err := s.read(f)
	switch {
	case err != nil:
		return c, fmt.Errorf("%w: %w", ErrTrust, err)
	case len(c.Trusted) > 0:
		return c, nil
	case len(c.Keys) > 0:
		return c, fmt.Errorf("%w: %s: %w", ErrTrust, s, errNothingTrusted)
	case c.Skipped != nil:
		return c, fmt.Errorf("%w: %s: %w", ErrTrust, s, c.Skipped)
	}
	return c, fmt.Errorf("%w: %s: the file contains no certificate", ErrTrust, s)
}
