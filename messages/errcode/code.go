package errcode

import (
	"errors"
	"net/http"
)

// Code is a kind of error. The empty Code stands for any other error.
type Code string

// The codes. Their values never change.
const (
	NoLeader         Code = "no_leader"         // the server has no leader that a quorum confirms
	NotLeader        Code = "not_leader"        // only the leader executes the request
	NotJoined        Code = "not_joined"        // the server waits for its ensemble, or for its import
	NotMember        Code = "not_member"        // the request names a server that is not a member
	NoSuchBackup     Code = "no_such_backup"    // backup.dir has no such file
	AwaitsSessions   Code = "awaits_sessions"   // the data is restored, but new sessions must wait
	UnknownParameter Code = "unknown_parameter" // the route does not support a parameter
	HTTPSOnly        Code = "https_only"        // the port requires TLS
	UnknownCall      Code = "unknown_call"      // the member does not support the call
	PortClosed       Code = "port_closed"       // the member's machine has refused the connection
	NotSafeToStop    Code = "not_safe_to_stop"  // the member has not restarted, because writes might stop without it
)

// Header is the HTTP header that has the code of an error response.
const Header = "Troupe-Error-Code"

// Error implements error, so that a Code can be the target of errors.Is.
func (c Code) Error() string { return string(c) }

// Mark returns an error with the text of err. It matches err, the code, and every other error with that code.
func (c Code) Mark(err error) error {
	if c == "" {
		return err
	}
	return &marked{err, c}
}

// SetHeader adds the code to a response whose status has not been written yet.
func (c Code) SetHeader(w http.ResponseWriter) {
	if c != "" {
		w.Header().Set(Header, string(c))
	}
}

// Of returns the code with which an error was marked, or "".
func Of(err error) Code {
	if m, ok := errors.AsType[*marked](err); ok {
		return m.code
	}
	return ""
}

type marked struct {
	error
	code Code
}

func (m *marked) Unwrap() error        { return m.error }
func (m *marked) Is(target error) bool { return target == m.code || Of(target) == m.code }
