package adminport

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"syscall"

	"github.com/troupekeeper/troupe/messages/errcode"
)

const (
	maxJSONSize  = 64 << 20 // maximum size of a JSON response in bytes
	maxErrorSize = 4 << 10  // maximum size of an error response in bytes
)

// ErrWrongPrefix reports that a path is unknown to a proxy, or to the server behind an address with a prefix.
var ErrWrongPrefix = errors.New("check the address and its prefix")

// goNotFound is the body of Troupe's response to an unknown path.
const goNotFound = "404 page not found"

// Error is an error response from the admin server.
type Error struct {
	Status int // HTTP status code
	Text   string
	Port   string
	Code   errcode.Code
}

// Error implements error.
func (e *Error) Error() string { return fmt.Sprintf("%s: %s", e.Port, e.Text) }

// Is reports whether the target is the error's code.
func (e *Error) Is(target error) bool { return target == e.Code }

// Do sends a request and returns the response, whose body the caller must close. Any status other than 2xx results in an *Error. A
// request body is sent only after the server has answered with 100 Continue.
func (p *Port) Do(ctx context.Context, method, path string, query url.Values, body io.Reader) (*http.Response, error) {
	q := request{method: method, target: path}
	if len(query) > 0 {
		q.target += "?" + query.Encode()
	}
	if body != nil {
		q.body = &retryableBody{Reader: body}
	}
	if p.fallback != nil {
		return p.fallback.send(ctx, p, q)
	}
	return p.send(ctx, q)
}

// request is a request that is not yet bound to a port.
type request struct {
	method string
	target string         // the path and the query
	body   *retryableBody // nil if there is none
}

func (p *Port) send(ctx context.Context, q request) (*http.Response, error) {
	var body io.Reader
	if q.body != nil {
		body = q.body.Reader // lets net/http determine the length
	}
	r, err := http.NewRequestWithContext(ctx, q.method, p.base+q.target, body)
	if err != nil {
		return nil, err
	}
	if q.body != nil {
		r.Body, r.GetBody = q.body, q.body.again
		r.Header.Set("Expect", "100-continue")
	}
	resp, err := p.http.Do(r)
	if err != nil {
		var inner *url.Error // unwrapped because it repeats the address
		if errors.As(err, &inner) {
			err = inner.Err
		}
		if strings.HasPrefix(p.base, "http") && (errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)) {
			err = fmt.Errorf("the connection was closed without a response (%w); if this is a client port, pass it with --server", err)
		}
		if strings.HasPrefix(err.Error(), p.String()+": ") {
			return nil, err
		}
		return nil, fmt.Errorf("%s: %w", p, err)
	}
	if resp.StatusCode/100 == 2 {
		return resp, nil
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(resp.Body, maxErrorSize))
	// Callers take the status 404 for a route that Troupe lacks, which sends nosniff, or for ZooKeeper, whose server is Jetty.
	by := resp.Header.Get("Server")
	foreign := by != "" && !strings.HasPrefix(by, "Jetty") && resp.Header.Get("X-Content-Type-Options") == ""
	if resp.StatusCode == http.StatusNotFound && foreign {
		return nil, fmt.Errorf("%s: the web server or proxy %q has no path %s: %w", p, by, r.URL.Path, ErrWrongPrefix)
	}
	if resp.StatusCode == http.StatusNotFound && p.HasPrefix() && strings.TrimSpace(string(text)) == goNotFound {
		return nil, fmt.Errorf("%s: the server has no path %s: %w", p, r.URL.Path, ErrWrongPrefix)
	}
	e := &Error{Status: resp.StatusCode, Text: errorText(resp, text), Port: p.String()}
	e.Code = errcode.Code(resp.Header.Get(errcode.Header))
	return nil, e
}

// retryableBody is a request body that can be sent again as long as none of it has been read. That is the case when the server demands
// credentials before it accepts the body.
type retryableBody struct {
	io.Reader
	begun atomic.Bool
}

// Read implements io.Reader.
func (b *retryableBody) Read(p []byte) (int, error) {
	b.begun.Store(true)
	return b.Reader.Read(p)
}

// Close does nothing, because the caller owns the body.
func (b *retryableBody) Close() error { return nil }

func (b *retryableBody) again() (io.ReadCloser, error) {
	if b.begun.Load() {
		return nil, errors.New("the server requested credentials after part of the request body was sent; try again")
	}
	return b, nil
}

// errorText extracts a human-readable message from an error response.
func errorText(resp *http.Response, body []byte) string {
	var document struct{ Error string }
	if json.Unmarshal(body, &document) == nil && document.Error != "" {
		return document.Error
	}
	switch text := strings.TrimSpace(string(body)); {
	case resp.StatusCode == http.StatusNotFound && text == goNotFound:
		return "this server does not support " + resp.Request.URL.Path + ": it is not running this release of Troupe"
	case text != "" && (resp.StatusCode < http.StatusInternalServerError || !strings.HasPrefix(text, "<")):
		// A gateway's error page adds nothing to its status. In other errors, callers recognize ZooKeeper and proxies by their HTML.
		return text
	}
	return resp.Status
}

// Get sends a GET request and decodes the JSON response into document, unless that is nil. It is for callers that cannot import the
// route's Endpoint.
func (p *Port) Get(ctx context.Context, path string, query url.Values, document any) error {
	resp, err := p.Do(ctx, http.MethodGet, path, query, nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if document == nil {
		_, _ = io.Copy(io.Discard, io.LimitReader(resp.Body, maxErrorSize)) // lets the next request reuse the connection
		return nil
	}
	if err := json.NewDecoder(io.LimitReader(resp.Body, maxJSONSize)).Decode(document); err != nil {
		return fmt.Errorf("%s%s: cannot decode the response: %w", p, path, err)
	}
	return nil
}
