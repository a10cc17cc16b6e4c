package digestmd5

import (
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"github.com/troupekeeper/troupe/actors/security/sasl"
)

// errBadCredentials deliberately does not reveal whether the user exists.
var errBadCredentials = fmt.Errorf("%w: wrong user name or password", sasl.ErrRefused)

// Server is the server side of DIGEST-MD5.
type Server struct {
	service       Service
	password      func(user string) (string, bool)
	dummyPassword string // random password used for unknown users
	nonce         func() string
}

// NewServer creates the server side of the mechanism. The `password` callback looks up a user's password and must be safe for
// concurrent use.
func NewServer(service Service, password func(user string) (password string, known bool)) *Server {
	return &Server{service: service, password: password, dummyPassword: newNonce(), nonce: newNonce}
}

// Name implements sasl.Mechanism.
func (*Server) Name() string { return Name }

// Slow returns false.
func (*Server) Slow() bool { return false }

// Start implements sasl.Mechanism.
func (s *Server) Start(string) (sasl.Exchange, error) { return &serverExchange{server: s}, nil }

// CheckPassword implements sasl.PasswordChecker. It compares hashes, so that the password's length stays secret too.
func (s *Server) CheckPassword(user, password string) (known, correct bool) {
	expected, known := s.password(user)
	if !known {
		expected = s.dummyPassword
	}
	got, want := sha256.Sum256([]byte(password)), sha256.Sum256([]byte(expected))
	return known, subtle.ConstantTimeCompare(got[:], want[:]) == 1 && known
}

type serverExchange struct {
	server *Server
	nonce  string // empty until the challenge has been sent
	ended  bool
	user   string
}

// User returns the authenticated user name.
func (e *serverExchange) User() string { return e.user }

// Step answers the first token, which should be empty, with the challenge. It answers the client's response with rspauth.
func (e *serverExchange) Step(token []byte) (reply []byte, done bool, err error) {
	switch {
	case e.ended:
		return nil, false, fmt.Errorf("%w: the SASL exchange is already complete", sasl.ErrRefused)
	case len(token) > maxToken:
		return nil, false, fmt.Errorf("%w: %w", sasl.ErrRefused, errTooLong)
	case e.nonce == "":
		e.nonce = e.server.nonce()
		return []byte("realm=" + quote(e.server.service.Host) + ",nonce=" + quote(e.nonce) + ",charset=utf-8,algorithm=md5-sess"), false, nil
	}
	e.ended = true
	reply, err = e.check(token)
	return reply, err == nil, err
}

func (e *serverExchange) check(token []byte) ([]byte, error) {
	d, err := parse(token)
	if err == nil {
		err = e.validate(d)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", sasl.ErrRefused, err)
	}
	user := d["username"]
	if !utf8.ValidString(user) {
		user, _ = charmap.ISO8859_1.NewDecoder().String(user) // cannot fail: every byte is valid Latin-1
	}
	password, known := e.server.password(user)
	if !known {
		password = e.server.dummyPassword
	}
	p := &proof{
		user: user, realm: d["realm"], password: password, nonce: e.nonce, cnonce: d["cnonce"], uri: d["digest-uri"], qop: "auth",
	}
	p.authzid, p.hasAuthzid = d["authzid"]
	// The RFC requires names and passwords to be hashed as Latin-1 if possible, but some clients always use UTF-8.
	var reply string
	for _, wide := range []bool{true, false} {
		p.utf8 = wide
		if subtle.ConstantTimeCompare([]byte(p.response()), []byte(d["response"])) == 1 {
			reply = "rspauth=" + p.rspauth()
		}
	}
	if !known || reply == "" {
		return nil, errBadCredentials
	}
	e.user = user
	return []byte(reply), nil
}

// validate checks that a response belongs to this exchange's challenge.
func (e *serverExchange) validate(d directives) error {
	for _, name := range []string{"username", "nonce", "cnonce", "response", "digest-uri"} {
		if _, has := d[name]; !has {
			return errors.New("the response is missing the directive " + name)
		}
	}
	value := func(name, fallback string) string {
		if v, ok := d[name]; ok {
			return v
		}
		return fallback
	}
	switch {
	case d["realm"] != e.server.service.Host:
		return errors.New("the response has the wrong realm: expected " + e.server.service.Host)
	case subtle.ConstantTimeCompare([]byte(d["nonce"]), []byte(e.nonce)) != 1:
		return errors.New("the response's nonce does not match the challenge")
	case strings.TrimLeft(value("nc", firstUse), "0") != "1":
		return errors.New("the response's nonce count (nc) is not 1")
	case value("qop", "auth") != "auth":
		return errors.New("the response requests a security layer (qop) that was not offered")
	case value("charset", "utf-8") != "utf-8":
		return errors.New("the response's charset is not utf-8")
	case !strings.EqualFold(d["digest-uri"], e.server.service.uri()):
		return errors.New("the response has the wrong digest-uri: expected " + e.server.service.uri())
	}
	return nil
}
