package stages

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
)

// maxDiscardedBytes is how much of an unneeded response body is read, so that its connection can be reused.
const maxDiscardedBytes = 64 << 10

// responseError is a response whose status is not 2xx.
type responseError struct {
	status     int
	retryAfter time.Duration // 0 if the response requests no delay
}

// Error implements error.
func (e *responseError) Error() string {
	if e.status/100 == 3 {
		return fmt.Sprintf("the receiver responded with a redirect (%d), which is not followed: set the final URL", e.status)
	}
	text := fmt.Sprintf("the receiver responded with %d %s", e.status, http.StatusText(e.status))
	if e.retryAfter > 0 {
		text += fmt.Sprintf(" and requested a delay of %v", e.retryAfter.Round(time.Second))
	}
	return text
}

// post sends one signed request. It passes the body of a 2xx response to read, unless that is nil. Its errors never contain the URL, which
// may include credentials, nor any text from the receiver's body.
func (e *endpoint) post(ctx context.Context, env *custom.Env, body []byte, read func(io.Reader) error) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, e.url, bytes.NewReader(body))
	if err != nil {
		return withoutURL(err)
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("User-Agent", "troupe-"+env.ID)
	// This header is not sent. It lets net/http repeat the request if the receiver has just closed the idle connection.
	request.Header["Idempotency-Key"] = nil
	signWebhook(request.Header, e.keys, body, time.UnixMilli(env.Clock.WallMs()))
	env.Counter("requests").Inc()
	response, err := e.client.Do(request)
	if err != nil {
		return withoutURL(err)
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode/100 == 2 && read != nil {
		return read(response.Body)
	}
	if response.StatusCode != http.StatusSwitchingProtocols { // that body is the raw connection, to which no timeout applies
		_, _ = io.Copy(io.Discard, io.LimitReader(response.Body, maxDiscardedBytes)) // only the status matters
	}
	if response.StatusCode/100 == 2 {
		return nil
	}
	return &responseError{response.StatusCode, retryAfter(response.Header, time.UnixMilli(env.Clock.WallMs()))}
}

// retryAfter returns the delay that the header Retry-After requests, or 0 if it is missing, invalid or in the past. A date is relative to
// the header Date if there is one, because the receiver's clock may differ from this server's.
func retryAfter(header http.Header, now time.Time) time.Duration {
	text := header.Get("Retry-After")
	if seconds, err := strconv.ParseUint(text, 10, 32); err == nil || errors.Is(err, strconv.ErrRange) {
		return time.Duration(seconds) * time.Second
	}
	at, err := http.ParseTime(text)
	if err != nil {
		return 0
	}
	if date, err := http.ParseTime(header.Get("Date")); err == nil {
		now = date
	}
	return max(at.Sub(now), 0)
}

// withoutURL removes the URL from an error of the HTTP client. It also removes text quoted from a response, which may repeat the URL.
func withoutURL(err error) error {
	if wrapper, ok := errors.AsType[*url.Error](err); ok {
		err = wrapper.Err
	}
	if text, _, quotes := strings.Cut(err.Error(), ` "`); quotes {
		err = errors.New(strings.TrimSuffix(text, ":"))
	}
	return fmt.Errorf("failed to post to the receiver: %w", err)
}

// signWebhook sets the headers of the Standard Webhooks specification. The message id is a hash of the body, so it is the same in every
// retry, on every leader.
func signWebhook(header http.Header, keys [][]byte, body []byte, now time.Time) {
	sum := sha256.Sum256(body)
	id, timestamp := fmt.Sprintf("msg_%x", sum[:16]), strconv.FormatInt(now.Unix(), 10)
	var signatures []byte
	for _, key := range keys {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(id + "." + timestamp + "."))
		mac.Write(body)
		signatures = base64.StdEncoding.AppendEncode(append(signatures, " v1,"...), mac.Sum(nil))
	}
	header.Set("Webhook-Id", id)
	header.Set("Webhook-Timestamp", timestamp)
	header.Set("Webhook-Signature", string(signatures[1:]))
}
