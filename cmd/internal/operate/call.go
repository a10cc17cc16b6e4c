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
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// Request is a request to a route that never responds with the status 404.
type Request struct {
	Feature      string // names the route's function in the error for a member that lacks it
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

// send sends a request to the first member that responds. It skips the client ports of members that run an earlier release.
func send(ctx context.Context, o adminport.Options, r Request) (*http.Response, error) {
	port, err := adminport.Find(ctx, o)
	if err != nil {
		return nil, err
	}
	for {
		var reader io.Reader
		if r.Body != nil {
			reader = bytes.NewReader(r.Body)
		}
		response, err := port.Do(ctx, r.Method, r.Path, r.Query, reader)
		if e := (*adminport.Error)(nil); !errors.As(err, &e) || e.Status != http.StatusNotFound {
			return response, err
		}
		unsupported := fmt.Errorf("%s does not support %s: if it runs 0.2 or earlier, upgrade it or name an upgraded member", port, r.Feature)
		servers, _, err := client.ParseServers(o.Servers)
		i := slices.Index(servers, port.String())
		if err != nil || i < 0 {
			return nil, unsupported
		}
		o.Servers = strings.Join(slices.Delete(servers, i, i+1), ",")
		if port, err = adminport.FindClientPort(ctx, o); err != nil {
			return nil, unsupported
		}
	}
}
