package operate

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// Request is a request to a route that never responds with the status 404.
type Request struct {
	Feature      string // names the route's function in the error for a server that lacks it
	Method, Path string
	Query        url.Values
	Body         []byte // may be nil
}

// Do sends a request and decodes its JSON response.
func Do[T any](ctx context.Context, o adminport.Options, r Request) (result T, err error) {
	response, err := send(ctx, o, r)
	if err != nil {
		return result, err
	}
	defer func() { _ = response.Body.Close() }()
	err = json.NewDecoder(response.Body).Decode(&result)
	return result, err
}

// send sends a request to the first member that responds.
func send(ctx context.Context, o adminport.Options, r Request) (*http.Response, error) {
	port, err := adminport.Find(ctx, o)
	if err != nil {
		return nil, err
	}
	var body io.Reader
	if r.Body != nil {
		body = bytes.NewReader(r.Body)
	}
	response, err := port.Do(ctx, r.Method, r.Path, r.Query, body)
	if e, ok := errors.AsType[*adminport.Error](err); ok && e.Status == http.StatusNotFound {
		return nil, fmt.Errorf("%s does not support %s: check that it is a Troupe server", port, r.Feature)
	}
	return response, err
}
