package client

import (
	"strconv"

	"github.com/troupekeeper/troupe/messages"
)

// Outcome is what the client knows about the effect of a request.
type Outcome int

// The outcomes of a request.
const (
	// OutcomeNotSent means that the request never left the client and never will. Repeating it is safe.
	OutcomeNotSent Outcome = iota + 1
	// OutcomeDone means that the server replied. Without an error the write was applied; with an error it was not.
	OutcomeDone
	// OutcomeUnknown means that the write may have been applied, or may still be applied.
	OutcomeUnknown
)

// String returns "not sent", "done" or "unknown".
func (o Outcome) String() string {
	switch o {
	case OutcomeNotSent:
		return "not sent"
	case OutcomeDone:
		return "done"
	case OutcomeUnknown:
		return "unknown"
	}
	return "outcome " + strconv.Itoa(int(o))
}

// OutcomeOf returns the outcome of the request that returned err, also if err has been wrapped. A nil error means OutcomeDone. An error
// that does not come from a request means OutcomeUnknown. For joined errors, OutcomeUnknown takes precedence over OutcomeDone, and
// OutcomeDone over OutcomeNotSent.
func OutcomeOf(err error) Outcome {
	if err == nil {
		return OutcomeDone
	}
	if o := findOutcome(err); o != 0 {
		return o
	}
	return OutcomeUnknown
}

// findOutcome returns the outermost outcome in the tree of err, or 0. It does not use errors.As, which stops at the first joined error.
func findOutcome(err error) Outcome {
	switch e := err.(type) { //nolint:errorlint // this function does the unwrapping
	case *outcomeError:
		return e.outcome
	case *Error:
		if e.outcome != 0 {
			return e.outcome
		}
		return findOutcome(e.Err)
	case messages.ErrCode:
		if e == messages.ErrSessionExpired || e == messages.ErrAuthFailed { // these also describe the end of the session
			return OutcomeUnknown
		}
		return outcomeOfCode(e)
	case interface{ Unwrap() error }:
		return findOutcome(e.Unwrap())
	case interface{ Unwrap() []error }:
		var o Outcome
		for _, inner := range e.Unwrap() {
			o = max(o, findOutcome(inner))
		}
		return o
	}
	return 0
}

// Codes that only ZooKeeper or a proxy sends.
const (
	codeDataInconsistency messages.ErrCode = -3
	codeConnectionLoss    messages.ErrCode = -4
	codeOperationTimeout  messages.ErrCode = -7
	codeRequestTimeout    messages.ErrCode = -122
)

// outcomeOfCode returns the outcome of a reply. Some codes report a timeout or an internal failure, which can follow the commit.
func outcomeOfCode(code messages.ErrCode) Outcome {
	switch code {
	case codeConnectionLoss, codeOperationTimeout, codeRequestTimeout, codeDataInconsistency,
		ErrSessionMoved, ErrSystemError, ErrRuntimeInconsistency, ErrMarshalling:
		return OutcomeUnknown
	}
	return OutcomeDone
}

// outcomeError adds an outcome to an error without changing its text.
type outcomeError struct {
	err     error // not embedded: go doc would then stop listing constructors under their types
	outcome Outcome
}

func (e *outcomeError) Error() string { return e.err.Error() }
func (e *outcomeError) Unwrap() error { return e.err }

// unknownIf returns err with OutcomeUnknown if an earlier attempt may have been applied.
func unknownIf(uncertain bool, err error) error {
	if !uncertain || err == nil {
		return err
	}
	return &outcomeError{err, OutcomeUnknown}
}
