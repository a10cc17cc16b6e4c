package auth

import (
	"crypto/x509/pkix"
	"encoding/asn1"
	"net/netip"
	"strings"
	"testing"
)

// FuzzSubjectName checks that the name of a certificate is a valid id for an ACL, and that validName accepts a list of valid names.
func FuzzSubjectName(f *testing.F) {
	for _, name := range []pkix.Name{{CommonName: " a,b+\x00\"é ", Organization: []string{"#x", "y"}}, {SerialNumber: "7"}} {
		der, err := asn1.Marshal(name.ToRDNSequence())
		if err != nil {
			f.Fatal(err)
		}
		f.Add(der, `CN="a,b" ; OID.2.5.4.5=#130137+O=\4a\,`)
		f.Add(append(der, 0), "CN")
	}
	f.Fuzz(func(t *testing.T, der []byte, text string) {
		if text != "" && validName(text) && !validName(text+",CN=a") {
			t.Fatalf("%q is valid, but not as the start of a longer name", text)
		}
		name, err := SubjectName(der)
		if err != nil && strings.Contains(err.Error(), "%!") {
			t.Fatalf("malformed error: %v", err)
		}
		// Java also cannot read back a name with an empty component or an escaped carriage return.
		readable := !strings.Contains(","+name+",", ",,") && !strings.Contains(name, "\\\r")
		if err == nil && readable && !validName(name) {
			t.Fatalf("%q is not a valid name", name)
		}
	})
}

// FuzzParsePrefix compares the ids of the scheme ip with net/netip, which accepts fewer notations.
func FuzzParsePrefix(f *testing.F) {
	for _, id := range []string{"10.0.0.0/8", "010.1.2.3", "::ffff:10.0.0.0/104", "fe80::1%eth0", "2001:db8::/32", "1.2.3.4/33"} {
		f.Add(id)
	}
	f.Fuzz(func(t *testing.T, id string) {
		got, ok := parsePrefix(id)
		if again, _ := parsePrefix(got.String()); ok && (!got.IsValid() || again != got) {
			t.Fatalf("%q is parsed as %v, and after printing as %v", id, got, again)
		}
		if want, err := netip.ParsePrefix(id); err == nil && (!ok || !want.Addr().Is4In6() && got != want) {
			t.Fatalf("%q is parsed as %v, want %v", id, got, want)
		}
	})
}
