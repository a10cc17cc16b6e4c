package keystore

import (
	"crypto"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// This file parses PKCS12 (RFC 7292). Existing libraries read either one key or only certificates, but a Java keystore can hold several
// of each.

type pfx struct {
	Version int
	Safes   contentInfo
	MAC     macData `asn1:"optional"`
}

type contentInfo struct {
	Type    asn1.ObjectIdentifier
	Content asn1.RawValue `asn1:"tag:0,explicit,optional"`
}

type encryptedData struct {
	Version int
	Content struct {
		Type      asn1.ObjectIdentifier
		Algorithm pkix.AlgorithmIdentifier
		Data      []byte `asn1:"tag:0,optional"`
	}
}

type safeBag struct {
	ID         asn1.ObjectIdentifier
	Value      asn1.RawValue  `asn1:"tag:0,explicit"`
	Attributes []bagAttribute `asn1:"set,optional"`
}

type bagAttribute struct {
	ID    asn1.ObjectIdentifier
	Value asn1.RawValue `asn1:"set"`
}

type certBag struct {
	ID   asn1.ObjectIdentifier
	Data []byte `asn1:"tag:0,explicit"`
}

var (
	oidData          = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, 1}
	oidEncryptedData = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, 6}
	oidKeyBag        = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 10, 1, 1}
	oidSealedKeyBag  = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 10, 1, 2}
	oidCertBag       = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 10, 1, 3}
	oidX509          = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 22, 1}
	oidJavaTrusted   = asn1.ObjectIdentifier{2, 16, 840, 1, 113894, 746875, 1, 1} // marks certificates added by keytool -importcert
)

// unmarshal parses der and rejects trailing data.
func unmarshal(der []byte, into any) error {
	rest, err := asn1.Unmarshal(der, into)
	if err == nil && len(rest) > 0 {
		err = errors.New("trailing data")
	}
	if err != nil && strings.Contains(err.Error(), "indefinite length") {
		return fmt.Errorf("%w: BER encoding with indefinite lengths is not supported: convert the file to DER with openssl pkcs12", ErrDamaged)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return nil
}

func parsePKCS12(file []byte, password string) (Contents, error) {
	var whole pfx
	if err := unmarshal(file, &whole); err != nil {
		return Contents{}, err
	}
	if whole.Version != 3 || !whole.Safes.Type.Equal(oidData) {
		return Contents{}, fmt.Errorf("%w: not a password-protected PKCS12 file", ErrDamaged)
	}
	var safes []byte
	if err := unmarshal(whole.Safes.Content.Bytes, &safes); err != nil {
		return Contents{}, err
	}
	secret, err := whole.MAC.check(safes, password)
	if err != nil {
		return Contents{}, err
	}
	var infos []contentInfo
	if err := unmarshal(safes, &infos); err != nil {
		return Contents{}, err
	}
	var found bags
	for _, info := range infos {
		if err := found.add(info, secret); err != nil {
			return Contents{}, err
		}
	}
	return found.contents(), nil
}

// bags holds the contents of a PKCS12 file, in file order.
type bags struct {
	keys    []crypto.PrivateKey
	certs   []*x509.Certificate
	trusted []*x509.Certificate // the certs that are marked as trusted
	skipped error
}

// add parses one section of the file, decrypting it if necessary.
func (b *bags) add(info contentInfo, secret secret) error {
	var plain []byte
	switch {
	case info.Type.Equal(oidData):
		if err := unmarshal(info.Content.Bytes, &plain); err != nil {
			return err
		}
	case info.Type.Equal(oidEncryptedData):
		var sealed encryptedData
		err := unmarshal(info.Content.Bytes, &sealed)
		if err == nil {
			plain, err = decrypt(sealed.Content.Algorithm, sealed.Content.Data, secret)
		}
		if err != nil {
			return err
		}
	default:
		return fmt.Errorf("%w: a section is encrypted with a public key instead of a password", ErrDamaged)
	}
	var all []safeBag
	if err := unmarshal(plain, &all); err != nil {
		return err
	}
	for _, bag := range all {
		if err := b.addBag(bag, secret); err != nil {
			return err
		}
	}
	return nil
}

func (b *bags) addBag(bag safeBag, secret secret) error {
	switch {
	case bag.ID.Equal(oidCertBag):
		var holder certBag
		if err := unmarshal(bag.Value.Bytes, &holder); err != nil {
			return err
		}
		if !holder.ID.Equal(oidX509) {
			return nil // SDSI certificates are not usable for TLS
		}
		b.addCertificate(holder.Data, bag.Attributes)
	case bag.ID.Equal(oidKeyBag):
		b.addKey(parsePlainKey(bag.Value.Bytes, secret.text))
	case bag.ID.Equal(oidSealedKeyBag):
		b.addKey(decryptKey(bag.Value.Bytes, secret.text))
	}
	return nil
}

func (b *bags) addCertificate(der []byte, attributes []bagAttribute) {
	cert, err := parseCertificate(der)
	if err != nil {
		b.skipped = err
		return
	}
	b.certs = append(b.certs, cert)
	if slices.ContainsFunc(attributes, func(a bagAttribute) bool { return a.ID.Equal(oidJavaTrusted) }) {
		b.trusted = append(b.trusted, cert)
	}
}

func (b *bags) addKey(key crypto.PrivateKey, err error) {
	if err != nil {
		b.skipped = err
		return
	}
	b.keys = append(b.keys, key)
}

// contents pairs keys with certificates and determines the trusted certificates. Java trusts only the certificates that are marked as
// trusted. openssl never sets that mark, so if a file has no marks and no keys, all its certificates are trusted.
func (b *bags) contents() Contents {
	c := Contents{Trusted: b.trusted, Skipped: b.skipped}
	if len(b.trusted) == 0 && len(b.keys) == 0 && b.skipped == nil {
		c.Trusted = b.certs
	}
	for _, k := range b.keys {
		key, err := pair(k, b.certs)
		if err != nil {
			c.Skipped = err
			continue
		}
		c.Keys = append(c.Keys, key)
	}
	return c
}
