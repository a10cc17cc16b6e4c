package auth

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"regexp"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// part returns an RDN with a single value of any ASN.1 type.
func part(number asn1.ObjectIdentifier, tag int, value string) relativeNameSET {
	return relativeNameSET{{number, asn1.RawValue{Tag: tag, Bytes: []byte(value)}}}
}

var (
	numberCN, numberO, numberOU = asn1.ObjectIdentifier{2, 5, 4, 3}, asn1.ObjectIdentifier{2, 5, 4, 10}, asn1.ObjectIdentifier{2, 5, 4, 11}
	numberEmail                 = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 1}
)

// The expected names are the output of Java's X500Principal.getName().
func TestSubjectName(t *testing.T) {
	const utf8, ia5 = asn1.TagUTF8String, asn1.TagIA5String
	for want, name := range map[string][]relativeNameSET{
		"":                 {},
		"CN=amy,O=interop": {part(numberO, utf8, "interop"), part(numberCN, utf8, "amy")},
		"1.2.840.113549.1.9.1=#16056140622e63,CN=a": {part(numberCN, utf8, "a"), part(numberEmail, ia5, "a@b.c")},
		`O=A\, B \"C\"`:        {part(numberO, utf8, `A, B "C"`)},
		`CN=\ amy\ `:           {part(numberCN, utf8, " amy ")},
		`CN=\ \ `:              {part(numberCN, utf8, "  ")},
		`CN=\#a\<b\>c\;d\\e\=`: {part(numberCN, utf8, `#a<b>c;d\e=`)},
		`O=Köln\00�x`:          {part(numberO, utf8, "Köln\x00\xe9x")},
		"CN=#1c0161":           {part(numberCN, 28, "a")},
		"OU=a+OU=b":            {append(part(numberOU, utf8, "a"), part(numberOU, utf8, "b")...)},
	} {
		der, err := asn1.Marshal(name)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := SubjectName(der); got != want || err != nil {
			t.Errorf("%q instead of %q, %v", got, want, err)
		}
	}
	if name, err := SubjectName([]byte("no DER")); err == nil {
		t.Errorf("nonsense is the name %q", name)
	}
}

func TestX509IDsOfACLs(t *testing.T) {
	x := &X509{}
	for _, id := range []string{
		"", "CN=", "CN=amy, O=interop", "cn=amy,o=interop", "OID.1.2.3=x", "1.2.3=x", "CN=a+OU=b", `CN="a,b"`, `CN=a\,b`,
		"EMAILADDRESS=a@b.c", "CN=amy;O=interop", "S=x", " CN=amy", "CN=#1303616d79", "CN=a\nb", `CN="a" , O=b`, `CN=\c3\b6`,
	} {
		if !x.ValidID(id) {
			t.Errorf("%q is rejected", id)
		}
	}
	for _, id := range []string{
		"amy", "CN=amy,O=interop,FOO=1", "CN=a,,O=b", "CN=amy,", "SN=x", "CN=#13", "CN=#13zz", "3.1=x", "1.40=x", "1=x", "OID.=x",
		"CN=a<b", `CN=a\`, `CN=a\x`, `CN="a`, `CN="a"b`, "=",
	} {
		if x.ValidID(id) {
			t.Errorf("%q is accepted", id)
		}
	}
}

func certificateOf(t *testing.T, name string, names ...asn1.RawValue) *x509.Certificate {
	t.Helper()
	subject, err1 := asn1.Marshal([]relativeNameSET{part(numberCN, asn1.TagUTF8String, name)})
	list, err2 := asn1.Marshal(names)
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	return &x509.Certificate{RawSubject: subject, Extensions: []pkix.Extension{{Id: asn1.ObjectIdentifier{2, 5, 29, 17}, Value: list}}}
}

func TestX509Identities(t *testing.T) {
	x := &X509{Super: "CN=root"}
	if _, err := x.Authenticate(Peer{}, []byte("CN=root")); !errors.Is(err, ErrRefused) {
		t.Errorf("without a certificate: %v", err)
	}
	ids, err := x.Authenticate(Peer{Certificate: certificateOf(t, "amy")}, nil)
	if err != nil || len(ids) != 1 || ids[0] != (messages.Identity{Scheme: SchemeX509, ID: "CN=amy"}) {
		t.Errorf("%v, %v", ids, err)
	}
	ids, err = x.Authenticate(Peer{Certificate: certificateOf(t, "root")}, nil)
	if err != nil || len(ids) != 2 || !IsSuper(ids) || ids[0].ID != "" {
		t.Errorf("%v, %v", ids, err)
	}
	if !x.Matches("CN=root", "CN=amy") || !x.Matches("CN=amy", "CN=amy") || x.Matches("CN=amy", "cn=amy") {
		t.Error("wrong entries match")
	}
}

// The id comes from a subject alternative name if exactly one matches, and from the subject otherwise.
func TestX509AlternativeNames(t *testing.T) {
	name := func(kind int, text string) asn1.RawValue {
		return asn1.RawValue{Class: asn1.ClassContextSpecific, Tag: kind, Bytes: []byte(text)}
	}
	cert := certificateOf(t, "amy", name(6, "urn:app:crm"), name(6, "urn:host:a"), name(2, "a.example"), name(7, "\x7f\x00\x00\x01"))
	for _, c := range []struct {
		kind           int
		match, extract string
		group          int
		want           string
	}{
		{6, "app", "app:(.*)", 1, "crm"},
		{6, "app", ".*", 0, "urn:app:crm"},
		{6, "urn", ".*", 0, "CN=amy"}, // two names match
		{6, "app", "no", 0, "CN=amy"},
		{6, "app", ".*", 1, "CN=amy"},
		{2, ".*", ".*", 0, "a.example"},
		{7, ".*", ".*", 0, "127.0.0.1"},
		{1, ".*", ".*", 0, "CN=amy"},
	} {
		match, extract := regexp.MustCompile(c.match), regexp.MustCompile(c.extract)
		x := &X509{SAN: &AlternativeName{Kind: c.kind, Match: match, Extract: extract, Group: c.group}}
		if ids, err := x.Authenticate(Peer{Certificate: cert}, nil); err != nil || ids[0].ID != c.want {
			t.Errorf("%+v: %v, %v", c, ids, err)
		}
	}
}

func TestCertificatesWithoutASubjectHaveTheirOwnIdentities(t *testing.T) {
	x := &X509{}
	idOf := func(key string, names ...asn1.RawValue) string {
		value, err := asn1.Marshal(names)
		if err != nil {
			t.Fatal(err)
		}
		ids, err := x.Authenticate(Peer{Certificate: &x509.Certificate{
			RawSubject: []byte{0x30, 0}, RawSubjectPublicKeyInfo: []byte(key),
			Extensions: []pkix.Extension{{Id: asn1.ObjectIdentifier{2, 5, 29, 17}, Value: value}},
		}}, nil)
		if err != nil || !x.ValidID(ids[0].ID) || ids[1] != sharedID { // a stored ACL may name the shared id
			t.Fatalf("%v, %v", ids, err)
		}
		r := &Registry{providers: map[string]Provider{SchemeX509: x}, limits: DefaultLimits()}
		acl, err := r.FixACL([]messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: messages.SchemeAuth}}}, ids)
		if err != nil || len(acl) != 1 || acl[0].ID != ids[0] {
			t.Fatalf("the scheme auth is stored as %v, %v", acl, err)
		}
		return ids[0].ID
	}
	name := func(kind int, text string) asn1.RawValue {
		return asn1.RawValue{Class: asn1.ClassContextSpecific, Tag: kind, Bytes: []byte(text)}
	}
	billing, host := name(6, "spiffe://a/billing"), name(2, "a")
	seen := map[string]bool{}
	for _, id := range []string{
		idOf("1", billing), idOf("1", name(6, "spiffe://a/web,x+y")), idOf("1", billing, host), idOf("1", host), idOf("1", name(1, "a")),
		idOf("1"), idOf("2"),
	} {
		if seen[id] {
			t.Errorf("two certificates share the id %q", id)
		}
		seen[id] = true
	}
	if id := idOf("2", billing); id != "OID.2.5.29.17=URI:spiffe://a/billing" || idOf("2", host, billing) != idOf("1", billing, host) {
		t.Errorf("a renewal changes the id: %q", id)
	}
	if x.Matches("CN=amy", "") {
		t.Error("a certificate with a subject matches the empty id")
	}
}
