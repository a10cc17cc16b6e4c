package feature

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// lineTimeout is how long a reader of JSON lines may stall before it is disconnected.
const lineTimeout = 20 * time.Second

// Call is an authorized request in progress.
type Call struct {
	*http.Request
	Caller access.Caller
	Writer http.ResponseWriter // Pace and Acquire replace it

	env       *Env
	streaming bool
	cleanups  []func()
}

// NewCall returns the Call for a request. The handler must call Finish after it has written the response.
func (env *Env) NewCall(w http.ResponseWriter, r *http.Request) *Call {
	return &Call{Request: r, Caller: access.CallerOf(r.Context()), Writer: w, env: env}
}

// Finish ends the effects of Pace and Acquire.
func (c *Call) Finish() {
	for _, cleanup := range slices.Backward(c.cleanups) {
		cleanup()
	}
}

// Audit records the outcome of the caller's operation in the audit log.
func (c *Call) Audit(operation string, failed bool) {
	c.env.Audit.Operator(c.Caller.IDs, c.Caller.Address, operation, failed)
}

// Send writes JSON lines and flushes them. The first call sends the status 200.
func (c *Call) Send[Line any](lines ...Line) error {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	for _, line := range lines {
		if err := encoder.Encode(line); err != nil {
			return err
		}
	}
	if !c.streaming {
		c.streaming = true
		SetContentType(c.Writer, "application/x-ndjson")
	}
	control := http.NewResponseController(c.Writer)
	_ = control.SetWriteDeadline(time.Now().Add(lineTimeout)) // without deadlines, a disconnect is still detected
	if _, err := c.Writer.Write(text.Bytes()); err != nil {
		return err
	}
	return control.Flush()
}

// Streaming reports whether Send has started the response.
func (c *Call) Streaming() bool { return c.streaming }

// Error is an error with an HTTP status.
type Error struct {
	Status int
	Err    error
}

// Error implements error.
func (e *Error) Error() string { return e.Err.Error() }

// Unwrap returns the underlying error.
func (e *Error) Unwrap() error { return e.Err }

// Fail gives an error an HTTP status. It returns nil if err is nil.
func Fail(status int, err error) error {
	if err == nil {
		return nil
	}
	return &Error{status, err}
}

// Failf is Fail for the result of fmt.Errorf.
func Failf(status int, format string, args ...any) error {
	return &Error{status, fmt.Errorf(format, args...)}
}

// StatusOf returns the status that an error was given last, or else 500.
func StatusOf(err error) int {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Status
	}
	return http.StatusInternalServerError
}

// WriteError sends an error with its status and its errcode.Code, as JSON or as plain text.
func WriteError(w http.ResponseWriter, err error, asJSON bool) {
	errcode.Of(err).SetHeader(w)
	if asJSON {
		WriteJSON(w, StatusOf(err), map[string]string{"error": err.Error()})
	} else {
		http.Error(w, err.Error(), StatusOf(err))
	}
}

// WriteJSON sends a JSON response.
func WriteJSON(w http.ResponseWriter, status int, response any) {
	body, err := json.Marshal(response)
	if err != nil {
		http.Error(w, "failed to encode the response: "+err.Error(), http.StatusInternalServerError)
		return
	}
	SetContentType(w, "application/json")
	w.WriteHeader(status)
	_, _ = w.Write(append(body, '\n'))
}

// SetContentType sets the type of a response, and forbids clients to guess another type or to cache the response.
func SetContentType(w http.ResponseWriter, contentType string) {
	w.Header().Set("Content-Type", contentType)
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-store")
}

// AllowMethods reports whether a request has one of the methods. Otherwise it sends the status 405.
func AllowMethods(w http.ResponseWriter, r *http.Request, methods ...string) bool {
	if slices.Contains(methods, r.Method) {
		return true
	}
	w.Header().Set("Allow", strings.Join(methods, ", "))
	http.Error(w, "method "+r.Method+" is not allowed here", http.StatusMethodNotAllowed)
	return false
}
