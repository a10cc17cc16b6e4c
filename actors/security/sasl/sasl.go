package sasl

import "errors"

// ErrRefused means that the peer failed to prove its identity. Errors from an exchange wrap it unless the cause is local.
var ErrRefused = errors.New("SASL authentication refused")

// PasswordError is the refusal of a known user's password. Its text omits the user, and equals that for an unknown user.
type PasswordError struct {
	User string
	Err  error
}

// Error implements error.
func (e *PasswordError) Error() string { return e.Err.Error() }

// Unwrap returns the refusal.
func (e *PasswordError) Unwrap() error { return e.Err }

// Mechanism starts exchanges for either the client or the server side.
type Mechanism interface {
	// Name returns the registered name of the mechanism, such as DIGEST-MD5 or GSSAPI.
	Name() string
	// Start starts an exchange. A client passes the host that it dialed; a server passes an empty host.
	Start(host string) (Exchange, error)
	// Slow reports whether a step may take milliseconds, as with Kerberos. An actor must not block on such a step.
	Slow() bool
}

// Exchange is one side of an authentication in progress.
type Exchange interface {
	// Step processes the peer's token and returns the reply. A client's first step has no token. A nil reply stands for the null token.
	// The caller must send a null token like any other, except on a client whose exchange is done. The result `done` reports that this
	// side expects no more tokens.
	Step(token []byte) (reply []byte, done bool, err error)
	// User returns the authenticated peer once the exchange is done. On a client it returns the client's own name.
	User() string
}

// PasswordChecker is implemented by server mechanisms that can verify a password without an exchange.
type PasswordChecker interface {
	// CheckPassword reports whether the user exists, and whether the password is that user's. Its duration reveals neither.
	CheckPassword(user, password string) (known, correct bool)
}

// MaxSteps limits the length of an exchange between servers.
const MaxSteps = 10

// Authenticate runs a client's exchange with a host. roundTrip sends a token, and returns the server's next token and whether the server
// considers the exchange complete.
func Authenticate(m Mechanism, host string, roundTrip func(token []byte) (next []byte, accepted bool, err error)) error {
	exchange, err := m.Start(host)
	if err != nil {
		return err
	}
	var token []byte
	accepted := false
	for range MaxSteps {
		reply, done, err := exchange.Step(token)
		switch {
		case err != nil:
			return err
		case done != accepted:
			return errors.New("the two sides disagree on when the exchange is complete")
		case done:
			return nil
		}
		if token, accepted, err = roundTrip(reply); err != nil {
			return err
		}
	}
	return errors.New("too many steps in the SASL exchange")
}
