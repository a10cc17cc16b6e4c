package digestmd5

import (
	"crypto/fips140"
	"crypto/subtle"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/security/sasl"
)

// Client is the client side of DIGEST-MD5.
type Client struct {
	service        Service
	user, password string
	nonce          func() string
}

// NewClient creates the client side of the mechanism.
func NewClient(service Service, user, password string) *Client {
	return &Client{service: service, user: user, password: password, nonce: newNonce}
}

// Name implements sasl.Mechanism.
func (*Client) Name() string { return Name }

// Slow returns false.
func (*Client) Slow() bool { return false }

// Start implements sasl.Mechanism.
func (c *Client) Start(string) (sasl.Exchange, error) { return &clientExchange{client: c}, nil }

type clientStep uint8

const (
	stepEmpty clientStep = iota // an empty token requests the challenge
	stepResponse
	stepCheck // waiting for the server's rspauth
	stepOver
)

type clientExchange struct {
	client *Client
	step   clientStep
	proof  proof
}

// User returns this client's user name.
func (e *clientExchange) User() string { return e.client.user }

// Step implements sasl.Exchange.
func (e *clientExchange) Step(token []byte) (reply []byte, done bool, err error) {
	if fips140.Enforced() {
		return nil, false, errFIPS
	}
	if len(token) == 0 && e.step == stepEmpty {
		e.step = stepResponse
		return []byte{}, false, nil
	}
	d, err := parse(token)
	if err != nil {
		return nil, false, fmt.Errorf("invalid token from the server: %w", err)
	}
	switch e.step {
	case stepEmpty, stepResponse:
		e.step = stepCheck
		reply, err = e.respond(d)
		return reply, false, err
	case stepCheck:
		e.step = stepOver
		if subtle.ConstantTimeCompare([]byte(d["rspauth"]), []byte(e.proof.rspauth())) != 1 {
			return nil, false, fmt.Errorf("%w: invalid rspauth: the server does not know the password of %q", sasl.ErrRefused, e.client.user)
		}
		return nil, true, nil
	case stepOver:
	}
	return nil, false, errors.New("the SASL exchange is already complete")
}

func (e *clientExchange) respond(d directives) ([]byte, error) {
	c := e.client
	qop, offers := d["qop"]
	isAuth := func(s string) bool { return strings.TrimSpace(s) == "auth" }
	switch {
	case d["nonce"] == "" || d["algorithm"] != "md5-sess":
		return nil, errors.New("the server's token is not a valid challenge for " + Name)
	case offers && !slices.ContainsFunc(strings.Split(qop, ","), isAuth):
		return nil, errors.New("the server requires a SASL security layer, which ZooKeeper does not support")
	}
	e.proof = proof{
		user: c.user, realm: d["realm"], password: c.password, nonce: d["nonce"], cnonce: c.nonce(), uri: c.service.uri(), qop: "auth",
		authzid: c.user, hasAuthzid: true,
	}
	p := &e.proof
	return []byte("charset=utf-8,username=" + quote(p.user) + ",realm=" + quote(p.realm) + ",nonce=" + quote(p.nonce) + ",nc=" + firstUse +
		",cnonce=" + quote(p.cnonce) + ",digest-uri=" + quote(p.uri) + ",maxbuf=65536,response=" + p.response() + ",qop=auth,authzid=" +
		quote(p.authzid)), nil
}
