package provision

import (
	"bytes"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/keystore"
	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/persistence/limited"
	"github.com/troupekeeper/troupe/server/config"
)

// The place of a host's files on that host, and the names of those that `troupe apply` treats specially.
const (
	InstallDir      = "/etc/troupe"
	ConfigFile      = configFile
	MemberKeyStore  = "member.pem"
	MemberTrustFile = "member-ca.pem"
	ClientTrustFile = "client-ca.pem"
	TokenFile       = tokenFile
)

// AppliedFile, in the admin's directory, has an Applied as JSON.
const AppliedFile = "applied.json"

// Applied is what `troupe apply` has done from one copy of a directory.
type Applied struct {
	// Hosts has the digests that each file of each host may have. There are two while the file is being replaced.
	Hosts map[string]map[string][]string `json:"hosts"`
	// Removed lists the hosts whose removal is complete. Their digests are kept, because they may be added again.
	Removed []string `json:"removed,omitempty"`
}

// LoadApplied reads the record of a directory. It is empty if there is none.
func LoadApplied(dir string) (Applied, error) {
	path := filepath.Join(dir, adminDir, AppliedFile)
	a := Applied{Hosts: map[string]map[string][]string{}}
	text, err := limited.ReadText(path, limited.Text)
	if err == nil {
		err = json.Unmarshal(text, &a)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return a, fmt.Errorf("read %s: %w; without this file, every difference on a host needs --force", path, err)
	}
	return a, nil
}

// IsSetUp reports whether a host has been given its files, and has not been removed since.
func (a Applied) IsSetUp(name string) bool {
	return len(a.Hosts[name]) > 0 && !slices.Contains(a.Removed, name)
}

// A Directory is the output directory of `troupe init`, as `troupe apply` reads it.
type Directory struct {
	Path    string
	Hosts   []Host
	Revoked []string // the hosts whose current certificate is revoked; they are not in Hosts
	// LockedOut are those of Revoked that troupe init still lists.
	LockedOut []string

	ledger *ledger
}

// A Host is a machine that should run a member. Its name is a valid DNS name or IP address.
type Host struct {
	Name     string
	Observer bool
	Listen   string // the only address that it listens on by default, or "" for all interfaces
}

// Open reads the directory at dir.
func Open(dir string) (*Directory, error) {
	s, l, holders, err := (&certCommand{dir: dir}).load()
	if err != nil {
		return nil, err
	}
	d := &Directory{Path: dir, ledger: l}
	for _, h := range l.with(holders) {
		if h.kind == member && host(h.name).check() == nil && l.isRevoked(h) {
			d.Revoked = append(d.Revoked, h.name)
		}
	}
	for _, h := range s.Hosts {
		if slices.Contains(d.Revoked, string(h)) {
			d.LockedOut = append(d.LockedOut, string(h))
		} else {
			d.Hosts = append(d.Hosts, Host{Name: string(h), Observer: indexOf(s.Observers, h) >= 0, Listen: s.ListenAddress(h)})
		}
	}
	return d, nil
}

// Admin returns the path of a file in the admin's directory.
func (d *Directory) Admin(name string) string { return filepath.Join(d.Path, adminDir, name) }

// Login returns the environment variables with which a command logs in as the first admin, as in the file env.
func (d *Directory) Login() (map[string]string, error) {
	password, err := limited.ReadText(d.Admin("password"), limited.Text)
	variables := map[string]string{
		"TROUPE_TLS_TRUST_STORE": d.Admin(MemberTrustFile), "TROUPE_SASL_USER": adminUser, "TROUPE_SASL_PASSWORD": textfile.TrimSecret(password),
	}
	keyStore := filepath.Join(d.Path, holder{client, adminUser}.path())
	if _, missing := os.Stat(keyStore); missing == nil {
		variables["TROUPE_TLS_KEY_STORE"] = keyStore
	}
	return variables, err
}

// Files returns the files of a host, by their paths below InstallDir. It omits hidden files, editors' backups, and the data and logs of a
// server that has run in the directory.
func (d *Directory) Files(h Host) (map[string][]byte, error) {
	root := filepath.Join(d.Path, h.Name)
	text, err := limited.ReadFile(filepath.Join(root, configFile), limited.Text)
	if err != nil {
		return nil, err
	}
	values := config.ParseValues(text)
	outputs := slices.Collect(maps.Keys(values.Outputs()))
	files := map[string][]byte{}
	err = fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		isOutput := func(key string) bool { return path.Clean(values[key]) == name }
		switch {
		case err != nil || name == ".":
			return err
		case strings.HasPrefix(entry.Name(), ".") || strings.HasSuffix(name, "~") || slices.ContainsFunc(outputs, isOutput):
			if entry.IsDir() {
				return fs.SkipDir
			}
		case !IsFileName(name):
			return fmt.Errorf("the name %q has a control character or a backslash: rename the file", name)
		case !entry.IsDir():
			files[name], err = limited.ReadFile(filepath.Join(root, name), limited.Keys)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", root, err)
	}
	return files, nil
}

// IsFileName reports whether a name is valid for a file below InstallDir.
func IsFileName(name string) bool {
	return fs.ValidPath(name) && !strings.ContainsFunc(name, func(r rune) bool { return r == '\\' || unicode.IsControl(r) })
}

// HasIssued reports whether a keystore has a certificate that the directory has issued to the named host.
func (d *Directory) HasIssued(keyStore []byte, name string) bool {
	contents, _ := keystore.Parse(keyStore, "") // a damaged file has no certificate
	return slices.ContainsFunc(contents.Trusted, func(cert *x509.Certificate) bool {
		fromOurCA := slices.ContainsFunc(d.ledger.cas, func(issuer *x509.Certificate) bool { return cert.CheckSignatureFrom(issuer) == nil })
		h := holderOf(cert)
		return h.kind == member && h.is(name) && (fromOurCA || slices.ContainsFunc(d.ledger.issued, cert.Equal))
	})
}

// CheckHost returns an error unless a name is a DNS name or an IP address.
func CheckHost(name string) error { return host(name).check() }

// SameHost reports whether two names are spellings of one host.
func SameHost(a, b string) bool { return host(a).canonical() == host(b).canonical() }

// InterimTrust returns a member truststore that rejects no certificate which the installed one accepts, and has the CAs of the wanted one.
// That is the wanted one itself, unless it adds a revocation or drops a CA.
func InterimTrust(installed, wanted []byte) []byte {
	old, errOld := keystore.Parse(installed, "")
	next, errNext := keystore.Parse(wanted, "")
	if errors.Join(errOld, errNext) != nil || len(old.Trusted) == 0 {
		return wanted
	}
	all := appendNew(slices.Clone(old.Trusted), next.Trusted...)
	revokes := slices.ContainsFunc(next.CRLs, func(der []byte) bool { return !hasCRL(old.CRLs, der) })
	switch {
	case !revokes && len(all) == len(next.Trusted):
		return wanted
	case len(all) == len(old.Trusted):
		return bytes.Clone(installed)
	}
	return encodePEM(all, old.CRLs...)
}
