package client

import (
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

// Errors that arise in the client. A server returns an ErrCode. Test for both with errors.Is.
var (
	ErrConnectionLoss = errors.New("connection lost")                  // a write may have been applied; see OutcomeOf
	ErrClosed         = errors.New("the client is closed")             // by Close or Abandon
	ErrNoServer       = errors.New("no server is available")           // all were tried
	ErrProtocol       = errors.New("protocol error")                   // the peer sent what a server never sends
	ErrSessionExpired = error(messages.ErrSessionExpired)              // a server or the client has ended the session
	ErrAuthFailed     = error(messages.ErrAuthFailed)                  // a credential was refused
	ErrClosedByServer = errors.New("the server closed the connection") // in a handshake: it has no leader, or is at a limit
	ErrHTTP           = errors.New("this port serves HTTP; connect to the server's clientPort, which is 2181 by default")
)

// ErrTooLarge means that a request exceeds Options.MaxRequest or the server's jute.maxbuffer, or that a reply exceeds Options.MaxReply.
// Other calls are not affected, and the request is not retried. If the server's limit was exceeded, the server has closed the connection,
// so the error also matches ErrConnectionLoss.
var ErrTooLarge = errors.New("too large")

// ErrUnfit means that a server responds but is incompatible with the client's settings. The error also matches ErrNoServer and its cause:
// one of the errors below, ErrHTTP, or a local failure of the SASL mechanism.
var ErrUnfit = errors.New("the server is incompatible with the client's settings")

// Reasons of ErrUnfit.
var (
	ErrNoTLS             = errors.New("this port does not use TLS")
	ErrTLSNeeded         = errors.New("this port requires TLS")                       // and Options.TLS is nil
	ErrCertificate       = errors.New("the server's certificate was rejected")        // as that of another host
	ErrClientCertificate = errors.New("the server rejected the client's certificate") // or misses one
	ErrNoSASL            = errors.New("the server does not support SASL")             // and Options.SASL isn't nil
)

// Error describes a failed operation on a node. It wraps the cause: an ErrCode, another error of this package, or a context's error.
type Error struct {
	Op   OpCode
	Path string // as the caller wrote it, or "" when the operation has none
	Err  error

	Rejection *Rejection // nil unless a custom stage or the server's memory limit caused the failure; see RejectionOf

	outcome Outcome // 0 leaves it to Err
}

// Error implements error. If a custom stage gave a reason, the text ends with the stage and the reason.
func (e *Error) Error() string {
	text := fmt.Sprintf("%v %s: %v", e.Op, e.Path, e.Err)
	if e.Path == "" {
		text = fmt.Sprintf("%v: %v", e.Op, e.Err)
	}
	if e.Rejection != nil && e.Rejection.Reason != "" {
		text += " (" + e.Rejection.Error() + ")"
	}
	return text
}

// As lets errors.As find the Rejection.
func (e *Error) As(target any) bool {
	r, ok := target.(**messages.Rejection)
	if !ok || e.Rejection == nil {
		return false
	}
	*r = e.Rejection
	return true
}

// RejectionOf returns the custom stage that caused err, with the stage's reason. It returns nil if no stage rejected the request, and if
// the server or its leader is a release that sends no reasons. Call.Wait returns a bare error code, so use Call.Rejection after Send.
func RejectionOf(err error) *Rejection {
	var r *messages.Rejection
	errors.As(err, &r)
	return r
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// SASLError describes a SASL login that the server rejected, or in which the server failed to authenticate itself. The cause is usually
// ErrAuthFailed.
type SASLError struct {
	Server    string // host:port
	User      string // "" where the mechanism has not come to it
	Mechanism string
	Err       error
}

// Error implements error.
func (e *SASLError) Error() string {
	return fmt.Sprintf("SASL %s login as %q to %s: %v", e.Mechanism, e.User, e.Server, e.Err)
}

// Unwrap returns the cause.
func (e *SASLError) Unwrap() error { return e.Err }
