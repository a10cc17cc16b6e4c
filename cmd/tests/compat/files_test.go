//go:build full && linux

package compat

import (
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var serialNumber = regexp.MustCompile(`[0-9a-fA-F]{12,}`)

// factsOfFiles returns the name and mode of each file below a directory, and the facts of its contents.
func factsOfFiles(t *testing.T, dir string) facts {
	all := facts{}
	must(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if errors.Is(err, fs.ErrNotExist) { // the release lacks the command that creates the directory
			return nil
		}
		if err != nil {
			return err
		}
		name := serialNumber.ReplaceAllString("."+strings.TrimPrefix(path, dir), "SERIAL")
		all.add("file %s %v", name, info.Mode())
		if info.IsDir() {
			return nil
		}
		contents := facts{}
		switch text := read(t, path); {
		case strings.Contains(text, "-----BEGIN "):
			contents.addPEM(t, []byte(text))
		case filepath.Ext(path) == ".p12":
			contents.addAlgorithms([]byte(text))
		case filepath.Ext(path) == ".json":
			contents.addOutput(text, false)
		default:
			contents.addSettings(text)
		}
		for fact := range contents {
			all.add("in %s: %s", name, fact)
		}
		return nil
	}))
	return all
}

var setting = regexp.MustCompile(`(?m)^[ \t-]*(?:export )?([A-Za-z][\w.]*)(?:=[^=\n]|:\s)`)

// addSettings adds the keys of a configuration file, a shell script or YAML.
func (f facts) addSettings(text string) {
	for _, match := range setting.FindAllStringSubmatch(text, -1) {
		f.add("key %s", match[1])
	}
}

var crlComment = regexp.MustCompile(`# Troupe CRL: (.*)`)

func (f facts) addPEM(t *testing.T, text []byte) {
	if crlComment.Match(text) { // Troupe reads it, and other programs skip it
		f.add("CRL in a comment")
		text = crlComment.ReplaceAll(text, []byte("-----BEGIN X509 CRL-----\n${1}\n-----END X509 CRL-----"))
	}
	var kinds []string
	revoked := map[string]bool{}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "X509 CRL" || !slices.Contains(kinds, block.Type) { // the revocations count, however many CRLs hold them
			kinds = append(kinds, block.Type)
		}
		switch block.Type {
		case "CERTIFICATE":
			c, err := x509.ParseCertificate(block.Bytes)
			must(t, err)
			f.add("certificate with %v, %v, CA %v, usage %d %d, names %v %v",
				c.PublicKeyAlgorithm, c.SignatureAlgorithm, c.IsCA, c.KeyUsage, c.ExtKeyUsage, c.DNSNames, c.IPAddresses)
		case "X509 CRL":
			list, err := x509.ParseRevocationList(block.Bytes)
			must(t, err)
			for _, entry := range list.RevokedCertificateEntries {
				revoked[entry.SerialNumber.String()] = true
			}
		case "PRIVATE KEY":
			f.addAlgorithms(block.Bytes)
		}
	}
	f.add("PEM %s; %d revoked", strings.Join(kinds, ", "), len(revoked))
}

// standardOID matches the identifiers of PKCS, ANSI X9.62, OIW, SEC, Edwards curves and NIST. Encrypted bytes can look like DER, but do
// not contain these.
var standardOID = regexp.MustCompile(`^(1\.2\.840|1\.3\.(14\.3|132|101)|2\.16\.840)\.`)

// addAlgorithms adds the object identifiers in DER, which name the ciphers, key derivations and MACs of a PKCS12 file.
func (f facts) addAlgorithms(der []byte) {
	for len(der) > 0 {
		var value asn1.RawValue
		rest, err := asn1.Unmarshal(der, &value)
		if err != nil {
			return
		}
		var id asn1.ObjectIdentifier
		if _, err := asn1.Unmarshal(value.FullBytes, &id); err == nil && standardOID.MatchString(id.String()) {
			f.add("algorithm %v", id)
		}
		if value.IsCompound || value.Tag == asn1.TagOctetString {
			f.addAlgorithms(value.Bytes)
		}
		der = rest
	}
}
