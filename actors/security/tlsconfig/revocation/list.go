package revocation

import (
	"bytes"
	"crypto/fips140"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages/textfile"
)

// List is the certificate revocation list (CRL) of one CA (RFC 5280, section 5).
type List struct {
	signed  certificateList // the CRL without its entries
	revoked map[string]bool // keyed by serial number
	scope   scope
	scopeID string   // the encoded scope; CRLs replace each other only within one scope
	number  *big.Int // nil if the CRL is not numbered
}

// certificateList replaces x509.RevocationList, which cannot parse the version 1 CRLs that openssl writes.
type certificateList struct {
	Body struct {
		Raw        asn1.RawContent
		Version    int `asn1:"optional,default:0"`
		Algorithm  pkix.AlgorithmIdentifier
		Issuer     asn1.RawValue
		ThisUpdate time.Time
		NextUpdate time.Time        `asn1:"optional"`
		Revoked    []entry          `asn1:"optional"`
		Extensions []pkix.Extension `asn1:"optional,explicit,tag:0"`
	}
	Algorithm pkix.AlgorithmIdentifier
	Signature asn1.BitString
}

type entry struct {
	Serial     *big.Int
	Time       time.Time
	Extensions []pkix.Extension `asn1:"optional"`
}

// scope is the IssuingDistributionPoint extension, which defines the certificates that a CRL covers.
type scope struct {
	Point          pointName      `asn1:"optional,tag:0"`
	OnlyUsers      bool           `asn1:"optional,tag:1"`
	OnlyCAs        bool           `asn1:"optional,tag:2"`
	SomeReasons    asn1.BitString `asn1:"optional,tag:3"`
	Indirect       bool           `asn1:"optional,tag:4"`
	OnlyAttributes bool           `asn1:"optional,tag:5"`
}

type pointName struct {
	Full     []asn1.RawValue  `asn1:"optional,tag:0"`
	Relative pkix.RDNSequence `asn1:"optional,tag:1"`
}

var (
	oidScope      = asn1.ObjectIdentifier{2, 5, 29, 28}
	oidKeyID      = asn1.ObjectIdentifier{2, 5, 29, 35}
	oidNumber     = asn1.ObjectIdentifier{2, 5, 29, 20}
	errUnreadable = errors.New("cannot parse the CRL")
)

const (
	asn1Sequence = 0x30
	tagAddress   = 6 // tag of a GeneralName that is a URI
)

// ParseLists parses a file with one or more PEM-encoded CRLs, or with a single DER-encoded CRL.
func ParseLists(file []byte) (lists []*List, err error) {
	if len(file) > 0 && file[0] == asn1Sequence {
		l, err := parseList(file)
		if err != nil {
			return nil, err
		}
		return []*List{l}, nil
	}
	text := bytes.ReplaceAll(textfile.ToUTF8(file), []byte("\n -----"), []byte("\n-----")) // troupe cert indents some markers
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "X509 CRL" {
			continue
		}
		l, err := parseList(block.Bytes)
		if err != nil {
			return nil, err
		}
		lists = append(lists, l)
	}
	if len(lists) == 0 {
		return nil, errors.New("the file contains no CRL")
	}
	return lists, nil
}

func parseList(der []byte) (*List, error) {
	l := &List{revoked: map[string]bool{}}
	if rest, err := asn1.Unmarshal(der, &l.signed); err != nil || len(rest) > 0 {
		return nil, errors.Join(errUnreadable, err)
	}
	withSHA1 := []string{"1.2.840.113549.1.1.5", "1.3.14.3.2.29", "1.2.840.10040.4.3", "1.2.840.10045.4.1"} // RSA twice, DSA and ECDSA
	if fips140.Enforced() && slices.Contains(withSHA1, l.signed.Algorithm.Algorithm.String()) {
		return nil, errors.New("the CRL is signed with SHA-1, which FIPS 140-only mode forbids: reissue it with SHA-256")
	}
	body := &l.signed.Body
	for _, e := range body.Extensions {
		switch {
		case e.Id.Equal(oidScope):
			if rest, err := asn1.Unmarshal(e.Value, &l.scope); err != nil || len(rest) > 0 {
				return nil, errors.Join(errUnreadable, err)
			}
			l.scopeID = string(e.Value)
		case e.Id.Equal(oidNumber):
			if _, err := asn1.Unmarshal(e.Value, &l.number); err != nil {
				return nil, errors.Join(errUnreadable, err)
			}
		case e.Critical && !e.Id.Equal(oidKeyID):
			return nil, fmt.Errorf("%w: unsupported critical extension %s", errUnreadable, e.Id)
		}
	}
	for _, r := range body.Revoked {
		l.revoked[r.Serial.String()] = true
	}
	body.Revoked = nil
	return l, nil
}

// Authority returns the DER-encoded name of the CRL's issuer.
func (l *List) Authority() string { return string(l.signed.Body.Issuer.FullBytes) }

// Since returns the CRL's thisUpdate time.
func (l *List) Since() time.Time { return l.signed.Body.ThisUpdate }

// Until returns the CRL's nextUpdate time, or the zero time if it has none.
func (l *List) Until() time.Time { return l.signed.Body.NextUpdate }

// appliesTo returns nil if the CRL is signed by issuer and its scope includes c. Otherwise it returns the reason.
func (l *List) appliesTo(c, issuer *x509.Certificate) error {
	switch {
	case !l.isFrom(c) || l.scope.Indirect:
		return errors.New("the CRL was issued by a different CA")
	case l.scope.OnlyAttributes, l.scope.OnlyUsers && c.IsCA, l.scope.OnlyCAs && !c.IsCA, !l.scope.Point.matches(c):
		return errors.New("the CRL does not cover this certificate")
	case issuer.KeyUsage != 0 && issuer.KeyUsage&x509.KeyUsageCRLSign == 0:
		return errors.New("the CA's certificate does not permit CRL signing")
	}
	//nolint:staticcheck // the only API that verifies the signature of a version 1 CRL
	if err := issuer.CheckCRLSignature(&pkix.CertificateList{
		TBSCertList:        pkix.TBSCertificateList{Raw: l.signed.Body.Raw},
		SignatureAlgorithm: l.signed.Algorithm, SignatureValue: l.signed.Signature,
	}); err != nil {
		return fmt.Errorf("the CRL is not signed by the CA: %w", err)
	}
	return nil
}

// conclusive returns nil if a certificate that the CRL does not list is known not to be revoked. Otherwise it returns the reason.
func (l *List) conclusive(now time.Time) error {
	switch {
	case l.postdated(now):
		return fmt.Errorf("the CRL is not valid before %s", l.signed.Body.ThisUpdate.Format(time.RFC3339))
	case !l.Until().IsZero() && now.After(l.Until()):
		return fmt.Errorf("the CRL expired at %s", l.Until().Format(time.RFC3339))
	case l.scope.SomeReasons.BitLength > 0:
		return errors.New("the CRL covers only some revocation reasons (onlySomeReasons)")
	}
	return nil
}

func (l *List) postdated(now time.Time) bool {
	return l.signed.Body.ThisUpdate.After(now.Add(maxClockSkew))
}

// replaces reports whether l is a later version of other, which has the same issuer. If the numbers and the dates of the two contradict
// each other, neither replaces the other.
func (l *List) replaces(other *List) bool {
	byDate, byNumber := l.signed.Body.ThisUpdate.Compare(other.signed.Body.ThisUpdate), 0
	if l.number != nil && other.number != nil {
		byNumber = l.number.Cmp(other.number)
	}
	return l.scopeID == other.scopeID && byDate >= 0 && byNumber >= 0 && byDate+byNumber > 0
}

// lookUp reports whether the newest of the CRLs that apply to c lists it. An error means that the CRLs do not determine the status.
func lookUp(lists []*List, c, issuer *x509.Certificate, now time.Time) (revoked bool, err error) {
	why := errors.New("there is no CRL from its CA")
	var applicable []*List
	for _, l := range lists {
		if err := l.appliesTo(c, issuer); err == nil {
			applicable = append(applicable, l)
		} else if l.isFrom(c) {
			why = err
		}
	}
	known := false
	for _, l := range applicable {
		if slices.ContainsFunc(applicable, func(other *List) bool { return other.replaces(l) && !other.postdated(now) }) {
			continue
		}
		if l.Has(c) {
			return true, nil
		}
		why = l.conclusive(now)
		known = known || why == nil
	}
	if known {
		return false, nil
	}
	return false, why
}

// Has reports whether the CRL lists the serial number of c, whichever CA has issued c.
func (l *List) Has(c *x509.Certificate) bool { return l.revoked[c.SerialNumber.String()] }

// matches reports whether the certificate lists the CRL's distribution point. A CA that partitions its certificates among several CRLs
// signs all those CRLs with the same key. Without this check, an attacker on the network could substitute the wrong CRL.
func (p pointName) matches(c *x509.Certificate) bool {
	if len(p.Full)+len(p.Relative) == 0 {
		return true
	}
	return slices.ContainsFunc(p.Full, func(name asn1.RawValue) bool {
		return name.Class == asn1.ClassContextSpecific && name.Tag == tagAddress &&
			slices.ContainsFunc(c.CRLDistributionPoints, func(at string) bool { return strings.EqualFold(at, string(name.Bytes)) })
	})
}
