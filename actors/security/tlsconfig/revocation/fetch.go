package revocation

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"time"

	"github.com/troupekeeper/troupe/persistence/limited"
)

const (
	maxLists        = 64        // maximum number of cached CRLs
	maxListSize     = 16 << 20  // maximum size of a CRL in bytes
	maxResponseSize = 64 << 10  // maximum size of an OCSP response in bytes
	defaultValidity = time.Hour // validity of a CRL or OCSP response without nextUpdate
)

// client follows a few redirects, does not keep connections open, and takes its timeout from the request's context.
var client = &http.Client{
	Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true},
	CheckRedirect: func(_ *http.Request, via []*http.Request) error {
		if len(via) > 3 {
			return errors.New("too many redirects")
		}
		return nil
	},
}

// fetchLists fetches the CRLs at an http, https or file URL.
func fetchLists(ctx context.Context, at string, now func() time.Time) ([]*List, time.Time, error) {
	text, err := fetch(ctx, at)
	if err != nil {
		return nil, time.Time{}, err
	}
	lists, err := ParseLists(text)
	if err != nil {
		return nil, time.Time{}, err
	}
	until := now().Add(defaultValidity)
	for _, l := range lists {
		if !l.Until().IsZero() && l.Until().Before(until) {
			until = l.Until()
		}
	}
	return lists, until, nil
}

func fetch(ctx context.Context, at string) ([]byte, error) {
	where, err := url.Parse(at)
	if err != nil {
		return nil, err
	}
	switch where.Scheme {
	case "http", "https":
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, at, nil)
		if err != nil {
			return nil, err
		}
		return send(request, maxListSize)
	case "file":
		info, err := os.Stat(where.Path)
		if err != nil {
			return nil, err
		}
		if !info.Mode().IsRegular() || info.Size() > maxListSize {
			return nil, fmt.Errorf("%s is not a regular file of at most %d bytes", where.Path, maxListSize)
		}
		return limited.ReadFile(where.Path, maxListSize)
	}
	return nil, errors.New("unsupported URL scheme: only http, https and file are supported")
}

func post(ctx context.Context, at string, body []byte) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, at, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/ocsp-request")
	return send(request, maxResponseSize)
}

func send(request *http.Request, limit int64) ([]byte, error) {
	answer, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("unexpected HTTP status %s", answer.Status)
	}
	body, err := io.ReadAll(io.LimitReader(answer.Body, limit+1))
	if err == nil && int64(len(body)) > limit {
		err = fmt.Errorf("the response is larger than %d bytes", limit)
	}
	return body, err
}
