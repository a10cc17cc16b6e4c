package digestmd5

import (
	"crypto/fips140"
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

var errFIPS = fmt.Errorf("%w: DIGEST-MD5 uses MD5, which FIPS 140-only mode forbids: see troupe help fips", sasl.ErrRefused)

// Server is the server side of DIGEST-MD5.
type Server struct {
	service       Service
	secrets       func(user string) []Secret
	dummyPassword string // random password used for unknown users
	nonce         func() string
}

// NewServer creates the server side of the mechanism. The `password` callback looks up a user's password and must be safe for
// concurrent use.
func NewServer(service Service, password func(user string) (password string, known bool)) *Server {
	return NewHashedServer(service, func(user string) []Secret {
		text, known := password(user)
		if secrets := service.Secrets(user, text); known { // hashes for unknown users too, so that the duration reveals nothing
			return secrets
		}
		return nil
	})
}

// NewHashedServer is like NewServer for a caller that has no cleartext passwords. The callback returns all secrets with which a user may
// log in, or none for an unknown user.
func NewHashedServer(service Service, secrets func(user string) []Secret) *Server {
	return &Server{service: service, secrets: secrets, dummyPassword: newNonce(), nonce: newNonce}
}

// Secrets returns the secrets with which a user may log in, or none for an unknown user.
func (s *Server) Secrets(user string) []Secret { return s.secrets(user) }

// candidates returns the secrets to compare. For an unknown user it returns a random one, so that the comparison takes as long.
func (s *Server) candidates(user string) (secrets []Secret, known bool) {
	dummy := s.service.Secrets(user, s.dummyPassword)
	if secrets = s.secrets(user); len(secrets) == 0 {
		return dummy, false
	}
	return secrets, true
}

// Name implements sasl.Mechanism.
func (*Server) Name() string { return Name }

// Slow returns false.
func (*Server) Slow() bool { return false }

// Start implements sasl.Mechanism.
func (s *Server) Start(string) (sasl.Exchange, error) { return &serverExchange{server: s}, nil }

// CheckPassword implements sasl.PasswordChecker. It compares hashes, so that the password's length stays secret too.
func (s *Server) CheckPassword(user, password string) (known, correct bool) {
	secrets, known := s.candidates(user)
	got := s.service.Secrets(user, password)
	for i := range secrets {
		correct = (len(got) > 0 && subtle.ConstantTimeCompare(got[0][:], secrets[i][:]) == 1) || correct
	}
	return known && len(got) > 0, correct && known
}

type serverExchange struct {
	server *Server
	nonce  string // empty until the challenge has been sent
	ended  bool
	user   string
	secret Secret
}

// Secret returns the secret that the client has proved.
func (e *serverExchange) Secret() Secret { return e.secret }

// User returns the authenticated user name.
func (e *serverExchange) User() string { return e.user }

// Step answers the first token, which should be empty, with the challenge. It answers the client's response with rspauth.
func (e *serverExchange) Step(token []byte) (reply []byte, done bool, err error) {
	switch {
	case fips140.Enforced():
		return nil, false, errFIPS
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
	secrets, known := e.server.candidates(user)
	p := &proof{nonce: e.nonce, cnonce: d["cnonce"], uri: d["digest-uri"], qop: "auth"}
	p.authzid, p.hasAuthzid = d["authzid"]
	var reply string
	for i := range secrets {
		p.secret = &secrets[i]
		if subtle.ConstantTimeCompare([]byte(p.response()), []byte(d["response"])) == 1 {
			reply = "rspauth=" + p.rspauth()
			e.secret = secrets[i]
		}
	}
	if !known { // the name is not reported, because it may be a password in the wrong field
		return nil, errBadCredentials
	}
	if reply == "" {
		return nil, &sasl.PasswordError{User: user, Err: errBadCredentials}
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
