package console

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/clients"
)

// Request is an API request from a console page.
type Request struct {
	*feature.Call
	s       *Service
	purpose string // selects another session than the usual one of the user
}

// Client returns the session of the request's user.
func (r *Request) Client() (*client.Client, error) {
	return r.s.sessions.of(r.Context(), r.Caller, r.purpose)
}

// badRequest returns an error with status 400.
func badRequest(format string, args ...any) error {
	return feature.Failf(http.StatusBadRequest, format, args...)
}

// answer adapts a function that returns a JSON document to an HTTP handler.
func (s *Service) answer(f func(*Request) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if document, err := f(&Request{Call: s.env.NewCall(w, r), s: s}); err != nil {
			writeFailure(w, r, err)
		} else {
			feature.WriteJSON(w, http.StatusOK, document)
		}
	}
}

func writeFailure(w http.ResponseWriter, r *http.Request, err error) {
	feature.WriteJSON(w, statusOf(err), failureOf(r, err))
}

// writeHeader indicates that the user has enabled writing. Pages from other origins cannot send it.
const writeHeader = "X-Troupe-Write"

// change is like Service.answer, but for requests that modify data.
func (s *Service) change(f func(*Request) (any, error)) http.HandlerFunc {
	return s.answer(func(r *Request) (any, error) {
		if err := r.mayChange(); err != nil {
			return nil, err
		}
		return f(r)
	})
}

// mayChange returns an error unless both the configuration and the user have enabled writing.
func (r *Request) mayChange() error {
	switch {
	case !r.s.env.Config.Console.Write:
		return feature.Fail(http.StatusForbidden, errors.New("the console is read-only: set console.write=true to allow changes"))
	case r.Header.Get(writeHeader) == "":
		return feature.Fail(http.StatusForbidden, errors.New("writing is disabled: enable it at the top of the page"))
	}
	return nil
}

// Failure is the body of an error response.
type Failure struct {
	Error string `json:"error"`          // a human-readable message
	Code  string `json:"code,omitempty"` // ZooKeeper's name for the error, such as "NoNode", if it has one

	Stage  string `json:"stage,omitempty"`  // the custom stage that rejected the request, if one did
	Reason string `json:"reason,omitempty"` // that stage's reason, if it gave one
}

// codeNames has the names of the errors that a node request can return.
var codeNames = map[messages.ErrCode]string{
	messages.ErrBadArguments:            "BadArguments",
	messages.ErrNoNode:                  "NoNode",
	messages.ErrNoAuth:                  "NoAuth",
	messages.ErrBadVersion:              "BadVersion",
	messages.ErrNoChildrenForEphemerals: "NoChildrenForEphemerals",
	messages.ErrNodeExists:              "NodeExists",
	messages.ErrNotEmpty:                "NotEmpty",
	messages.ErrInvalidACL:              "InvalidACL",
	messages.ErrQuotaExceeded:           "QuotaExceeded",
	messages.ErrThrottledOp:             "ThrottledOp",
}

func codeOf(err error) string {
	var code messages.ErrCode
	_ = errors.As(err, &code)
	return codeNames[code]
}

// failureOf converts err to an error response. It replaces connection errors, because the address of the console's internal session
// would mean nothing to the user.
func failureOf(r *http.Request, err error) *Failure {
	f := &Failure{Error: err.Error(), Code: codeOf(err)}
	switch rejection := client.RejectionOf(err); {
	case rejection != nil:
		f.Error, f.Stage, f.Reason = describeRejection(err), rejection.Stage, rejection.Reason
	case r.Method == http.MethodPost && errors.Is(err, client.ErrConnectionLoss):
		f.Error = "This server stopped serving clients during the request. Check whether the change was applied."
	case errors.Is(err, client.ErrConnectionLoss), errors.Is(err, client.ErrNoServer), errors.Is(err, clients.ErrNotServing):
		f.Error = errNotServing.Error()
	}
	if partial, ok := errors.AsType[*partialError](err); ok {
		f.Error = fmt.Sprintf("%s. To restore the nodes that were deleted, run troupe undelete for this path with --at %v",
			strings.TrimSuffix(f.Error, "."), partial.before)
	}
	return f
}

// describeRejection describes an error that a custom stage caused. It omits the usual explanation of the error code, which does not apply.
func describeRejection(err error) string {
	rejection := client.RejectionOf(err)
	var failed *client.Error
	switch {
	case rejection.Reply:
		return "The request may have been executed, but its " + strings.Replace(rejection.Error(), "reply ", "reply was ", 1)
	case errors.As(err, &failed) && failed.Path != "":
		return fmt.Sprintf("%v %s was %v", failed.Op, failed.Path, rejection)
	}
	return "The request was " + rejection.Error()
}

func statusOf(err error) int {
	switch {
	case errors.As(err, new(*feature.Error)):
		return feature.StatusOf(err)
	case errors.Is(err, messages.ErrNoNode):
		return http.StatusNotFound
	case errors.Is(err, messages.ErrNoAuth):
		return http.StatusForbidden
	case errors.Is(err, messages.ErrBadVersion), errors.Is(err, messages.ErrNodeExists), errors.Is(err, messages.ErrNotEmpty):
		return http.StatusConflict
	case errors.Is(err, messages.ErrBadArguments):
		return http.StatusBadRequest
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, client.ErrConnectionLoss), errors.Is(err, client.ErrNoServer):
		return http.StatusServiceUnavailable
	}
	return http.StatusInternalServerError
}

// pathOf returns the validated query parameter "path", or the root if it is absent.
func pathOf(r *http.Request) (string, error) {
	path := r.URL.Query().Get("path")
	if path == "" {
		return messages.RootPath, nil
	}
	return path, validPath(path)
}
