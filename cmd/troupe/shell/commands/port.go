package commands

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
)

// maxPortResponse is the maximum response size that callPath reads, in bytes.
const maxPortResponse = 16 << 20

// callPath sends a request to an admin server route other than the admin commands. path starts with a slash.
func (a admin) callPath(ctx context.Context, method, path string, parameters url.Values, answer any) error {
	ctx, cancel := context.WithTimeout(ctx, adminTimeout)
	defer cancel()
	target, err := url.Parse(a.base)
	if err != nil {
		return err
	}
	target.Path, target.RawQuery = path, parameters.Encode()
	request, err := http.NewRequestWithContext(ctx, method, target.String(), nil)
	if err != nil {
		return err
	}
	response, err := a.http.Do(request)
	if err != nil {
		var inner *url.Error // its message would repeat the address
		if errors.As(err, &inner) {
			err = inner.Err
		}
		return fmt.Errorf("%w at %s: %w", errNoAdmin, target.Host, err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxPortResponse))
	if err != nil {
		return fmt.Errorf("read the response from %s: %w", target.Host, err)
	}
	text := strings.TrimSpace(string(body))
	switch {
	case response.StatusCode == http.StatusOK:
		return json.Unmarshal(body, answer)
	case response.StatusCode == http.StatusUnauthorized, response.StatusCode == http.StatusForbidden:
		return fmt.Errorf("%s: %w: %s", target.Host, errAdminRejects, text)
	case text == "404 page not found":
		return fmt.Errorf("the server at %s runs ZooKeeper or an earlier release of Troupe, which does not support this request", target.Host)
	}
	return errors.New(text)
}
