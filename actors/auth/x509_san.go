package auth

import (
	"crypto/x509"
	"encoding/asn1"
	"net/netip"
	"regexp"
)

// AlternativeName takes a client's id from the subject alternative names of its certificate, as some builds of ZooKeeper do
// (ssl.x509.clientCertId*).
type AlternativeName struct {
	Kind    int            // RFC 5280 name type: 1 email address, 2 DNS name, 6 URI, 7 IP address, 8 OID
	Match   *regexp.Regexp // must match exactly one name
	Extract *regexp.Regexp // extracts the id from that name
	Group   int            // capture group of Extract that holds the id; 0 is the whole match
}

// `of` extracts the client's id from cert. ok is false unless exactly one name matches and an id can be extracted from that
// name.
func (a *AlternativeName) of(cert *x509.Certificate) (id string, ok bool) {
	var found []string
	for _, name := range alternativeNames(cert, a.Kind) {
		if a.Match.MatchString(name) {
			found = append(found, name)
		}
	}
	if len(found) != 1 {
		return "", false
	}
	parts := a.Extract.FindStringSubmatch(found[0])
	if a.Group >= len(parts) {
		return "", false
	}
	return parts[a.Group], true
}

// alternativeNames returns the subject alternative names of one type, formatted as in Java.
func alternativeNames(cert *x509.Certificate, kind int) (names []string) {
	for _, e := range cert.Extensions {
		var all []asn1.RawValue
		if !e.Id.Equal(asn1.ObjectIdentifier{2, 5, 29, 17}) {
			continue
		}
		if _, err := asn1.Unmarshal(e.Value, &all); err != nil {
			return nil
		}
		for _, v := range all {
			if v.Tag != kind || v.Class != asn1.ClassContextSpecific {
				continue
			}
			if name, ok := alternativeName(v); ok {
				names = append(names, name)
			}
		}
	}
	return names
}

func alternativeName(v asn1.RawValue) (string, bool) {
	switch v.Tag {
	case 1, 2, 6:
		return string(v.Bytes), true
	case 4:
		name, err := SubjectName(v.Bytes)
		return name, err == nil
	case 7:
		address, ok := netip.AddrFromSlice(v.Bytes)
		return address.String(), ok
	case 8:
		var number asn1.ObjectIdentifier
		_, err := asn1.UnmarshalWithParams(v.FullBytes, &number, "tag:8")
		return number.String(), err == nil
	}
	return "", false
}
