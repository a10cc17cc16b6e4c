package revocation_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/ocsp"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/revocation"
)

type chain = []*x509.Certificate

func check(t *testing.T, c *revocation.Checker, local []*revocation.List, want error, words string, way chain) {
	t.Helper()
	err := c.Check(t.Context(), []chain{way}, local)
	if !errors.Is(err, want) || err != nil && !strings.Contains(err.Error(), words) {
		t.Errorf("%v, want %v and %q", err, want, words)
	}
}

func parse(t *testing.T, file []byte) []*revocation.List {
	t.Helper()
	lists, err := revocation.ParseLists(file)
	if err != nil {
		t.Fatal(err)
	}
	return lists
}

// server starts an HTTP server on a loopback port and counts its requests.
func server(t *testing.T, answer func(w http.ResponseWriter, r *http.Request)) (at string, asked *atomic.Int64) {
	asked = new(atomic.Int64)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked.Add(1)
		answer(w, r)
	}))
	t.Cleanup(s.Close)
	return s.URL, asked
}

func TestLocalLists(t *testing.T) {
	root := certtest.New(t, "root")
	between := root.Under(certtest.Named("between"))
	good, _ := between.Issue(certtest.Named("good"))
	bad, _ := between.Issue(certtest.Named("bad"))
	goodChain, badChain := chain{good, between.Certificate, root.Certificate}, chain{bad, between.Certificate, root.Certificate}
	ofRoot, ofBetween := root.Revoke(&x509.RevocationList{}), between.Revoke(&x509.RevocationList{}, bad)
	both := parse(t, []byte("Lists:\r\n"+certtest.PEM("X509 CRL", ofRoot)+certtest.PEM("X509 CRL", ofBetween)))
	c := revocation.New(revocation.Options{})

	check(t, c, both, nil, "", goodChain)
	check(t, c, both, revocation.ErrRevoked, "CN=bad", badChain)
	check(t, c, parse(t, ofBetween), revocation.ErrUnknown, "CN=between", goodChain) // the root's CRL is missing
	check(t, c, nil, revocation.ErrUnknown, "no CRL from its CA", goodChain)
	check(t, c, nil, nil, "", chain{good}) // the certificate is itself a trust anchor
	noBetween := parse(t, root.Revoke(&x509.RevocationList{}, between.Certificate))
	check(t, c, append(noBetween, both[1]), revocation.ErrRevoked, "CN=between", goodChain)
	late := between.Revoke(&x509.RevocationList{NextUpdate: time.Now().Add(-time.Minute)})
	check(t, c, append(parse(t, late), both[0]), revocation.ErrUnknown, "the CRL expired", goodChain)
	forged := certtest.New(t, "between").Revoke(&x509.RevocationList{})
	check(t, c, append(parse(t, forged), both[0]), revocation.ErrUnknown, "not signed by the CA", badChain)
	if err := c.Check(t.Context(), []chain{badChain, goodChain}, both); err != nil {
		t.Error("another way is good:", err)
	}
}

// openssl writes version 1 CRLs unless it is configured to number them.
func TestListOfVersion1(t *testing.T) {
	root := certtest.New(t, "root")
	bad, _ := root.Issue(certtest.Named("bad"))
	algorithm := pkix.AlgorithmIdentifier{Algorithm: asn1.ObjectIdentifier{1, 2, 840, 10045, 4, 3, 2}}
	type entry struct {
		Serial int64
		Time   time.Time
	}
	now := time.Now().UTC()
	body, err1 := asn1.Marshal(struct {
		Algorithm              pkix.AlgorithmIdentifier
		Issuer                 asn1.RawValue
		ThisUpdate, NextUpdate time.Time
		Revoked                []entry
	}{algorithm, asn1.RawValue{FullBytes: root.Certificate.RawSubject}, now, now.Add(time.Hour), []entry{{bad.SerialNumber.Int64(), now}}})
	sum := sha256.Sum256(body)
	signature, err2 := ecdsa.SignASN1(rand.Reader, root.Key, sum[:])
	list, err3 := asn1.Marshal(struct {
		Body      asn1.RawValue
		Algorithm pkix.AlgorithmIdentifier
		Signature asn1.BitString
	}{asn1.RawValue{FullBytes: body}, algorithm, asn1.BitString{Bytes: signature, BitLength: 8 * len(signature)}})
	if err := errors.Join(err1, err2, err3); err != nil {
		t.Fatal(err)
	}
	check(t, revocation.New(revocation.Options{}), parse(t, list), revocation.ErrRevoked, "CN=bad", chain{bad, root.Certificate})
}

func TestListsAtAddresses(t *testing.T) {
	root := certtest.New(t, "root")
	var list atomic.Pointer[[]byte]
	at, asked := server(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/gone" || list.Load() == nil {
			w.WriteHeader(http.StatusNotFound)
			return
		}
		_, _ = w.Write(*list.Load())
	})
	named := func(points ...string) chain {
		template := certtest.Named("server")
		template.CRLDistributionPoints = points
		cert, _ := root.Issue(template)
		return chain{cert, root.Certificate}
	}
	way := named(at+"/gone", at+"/list")
	now := time.Now()
	c := revocation.New(revocation.Options{Lists: true, Now: func() time.Time { return now }})

	check(t, c, nil, revocation.ErrUnknown, "404", way)
	check(t, c, nil, revocation.ErrUnknown, "404", way) // not retried immediately
	if got := asked.Load(); got != 2 {
		t.Error(got, "requests")
	}
	good := root.Revoke(&x509.RevocationList{NextUpdate: now.Add(30 * time.Minute)})
	list.Store(&good)
	now = now.Add(time.Minute)
	check(t, c, nil, nil, "", way)
	check(t, c, nil, nil, "", way)
	if got := asked.Load(); got != 4 {
		t.Error(got, "requests")
	}
	bad := root.Revoke(&x509.RevocationList{NextUpdate: now.Add(2 * time.Hour)}, way[0])
	list.Store(&bad)
	check(t, c, nil, nil, "", way)
	now = now.Add(30 * time.Minute)
	check(t, c, nil, revocation.ErrRevoked, "", way)

	check(t, c, nil, revocation.ErrUnknown, "has no CRL distribution point", named())
	check(t, c, nil, revocation.ErrUnknown, "only http", named("ldap://127.0.0.1/list"))
	check(t, c, nil, nil, "", named("file://"+root.Write("list.crl", string(bad))))
	check(t, c, nil, revocation.ErrUnknown, "not a regular file of at most", named("file:///dev/zero"))
}

// A CA that partitions its certificates among several CRLs signs all of them. A CRL must not be accepted for a certificate of another
// partition.
func TestListOfOtherCertificates(t *testing.T) {
	root := certtest.New(t, "root")
	of := func(address string) []byte {
		name := asn1.RawValue{Class: asn1.ClassContextSpecific, Tag: 6, Bytes: []byte(address)}
		scope, err := asn1.Marshal(struct {
			Point struct {
				Full []asn1.RawValue `asn1:"tag:0"`
			} `asn1:"tag:0"`
		}{Point: struct {
			Full []asn1.RawValue `asn1:"tag:0"`
		}{[]asn1.RawValue{name}}})
		if err != nil {
			t.Fatal(err)
		}
		return root.Revoke(&x509.RevocationList{ExtraExtensions: []pkix.Extension{
			{Id: asn1.ObjectIdentifier{2, 5, 29, 28}, Critical: true, Value: scope},
		}})
	}
	template := certtest.Named("server")
	template.CRLDistributionPoints = []string{"http://127.0.0.1/1"}
	cert, _ := root.Issue(template)
	c := revocation.New(revocation.Options{})
	check(t, c, parse(t, of("http://127.0.0.1/1")), nil, "", chain{cert, root.Certificate})
	check(t, c, parse(t, of("http://127.0.0.1/2")), revocation.ErrUnknown, "does not cover this certificate", chain{cert, root.Certificate})
}

func TestResponders(t *testing.T) {
	root := certtest.New(t, "root")
	delegate := certtest.Named("responder")
	delegate.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageOCSPSigning}
	responder, responderKey := root.Issue(delegate)
	other, otherKey := root.Issue(certtest.Named("other"))
	at, _ := server(t, func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			t.Error(err)
		}
		asked, err := ocsp.ParseRequest(body)
		if err != nil {
			t.Error(err)
			return
		}
		answer := ocsp.Response{SerialNumber: asked.SerialNumber, ThisUpdate: time.Now().Add(-time.Hour), NextUpdate: time.Now().Add(time.Hour)}
		by, key := root.Certificate, root.Key
		switch r.URL.Path {
		case "/revoked":
			answer.Status = ocsp.Revoked
		case "/unknown":
			answer.Status = ocsp.Unknown
		case "/old":
			answer.NextUpdate = time.Now().Add(-time.Minute)
		case "/delegate":
			by, key, answer.Certificate = responder, responderKey, responder
		case "/other":
			by, key, answer.Certificate = other, otherKey, other
		case "/down":
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		text, err := ocsp.CreateResponse(root.Certificate, by, answer, key)
		if err != nil {
			t.Error(err)
		}
		_, _ = w.Write(text)
	})
	list := "file://" + root.Write("list.crl", string(root.Revoke(&x509.RevocationList{})))
	for _, c := range []struct {
		responder, list string
		want            error
		words           string
	}{
		{at + "/good", "", nil, ""}, {at + "/delegate", "", nil, ""}, {at + "/revoked", list, revocation.ErrRevoked, ""},
		{at + "/unknown", "", revocation.ErrUnknown, "does not know"}, {at + "/unknown", list, nil, ""},
		{at + "/other", "", revocation.ErrUnknown, "not signed by an authorized responder"},
		{at + "/old", "", revocation.ErrUnknown, "is valid only from"},
		{at + "/down", "", revocation.ErrUnknown, "503"}, {at + "/down", list, nil, ""}, {"", list, nil, ""},
	} {
		template := certtest.Named("server")
		if c.responder != "" {
			template.OCSPServer = []string{c.responder}
		}
		if c.list != "" {
			template.CRLDistributionPoints = []string{c.list}
		}
		cert, _ := root.Issue(template)
		t.Run(c.responder[strings.LastIndex(c.responder, "/")+1:], func(t *testing.T) {
			check(t, revocation.New(revocation.Options{Responders: true}), nil, c.want, c.words, chain{cert, root.Certificate})
		})
	}
}

// A caller that waits too long gives up, but the result is cached for the next caller.
func TestSlowAnswerServesTheNext(t *testing.T) {
	root := certtest.New(t, "root")
	come, gone, gate := make(chan bool), make(chan bool), make(chan bool)
	list := root.Revoke(&x509.RevocationList{})
	at, asked := server(t, func(w http.ResponseWriter, _ *http.Request) {
		close(come)
		<-gate
		_, _ = w.Write(list)
	})
	template := certtest.Named("server")
	template.CRLDistributionPoints = []string{at}
	cert, _ := root.Issue(template)
	c := revocation.New(revocation.Options{Lists: true})
	chains := []chain{{cert, root.Certificate}}
	ctx, hangUp := context.WithCancel(t.Context())
	go func() {
		if err := c.Check(ctx, chains, nil); !errors.Is(err, revocation.ErrUnknown) {
			t.Error(err)
		}
		close(gone)
	}()
	<-come
	hangUp()
	<-gone
	close(gate)
	if err := c.Check(t.Context(), chains, nil); err != nil || asked.Load() != 1 {
		t.Error(err, asked.Load())
	}
}

func TestParseListsNamesWhatIsWrong(t *testing.T) {
	root := certtest.New(t, "root")
	for text, want := range map[string]string{
		"": "no CRL", certtest.PEM("CERTIFICATE", root.Certificate.Raw): "no CRL", "0\x82": "cannot parse the CRL",
		certtest.PEM("X509 CRL", []byte("half")): "cannot parse the CRL",
	} {
		if _, err := revocation.ParseLists([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func FuzzParseLists(f *testing.F) {
	f.Add([]byte("0\x82"))
	f.Add([]byte(certtest.PEM("X509 CRL", []byte("half"))))
	f.Add(certtest.New(f, "root").Revoke(&x509.RevocationList{}))
	f.Fuzz(func(t *testing.T, file []byte) {
		lists, err := revocation.ParseLists(file)
		if (err == nil) != (len(lists) > 0) {
			t.Error(len(lists), err)
		}
	})
}
