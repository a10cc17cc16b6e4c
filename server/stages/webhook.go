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

// WebhookID is the ID of the webhook stage.
const WebhookID = "webhook"

// maxResponseBytes is how much of a response is read, so that its connection can be reused.
const maxResponseBytes = 64 << 10

// Webhook returns the stage that posts committed changes to a URL, at least once and in order. Its requests are signed according to the
// Standard Webhooks specification.
func Webhook() custom.Spec {
	spec := custom.Consumer{
		ID:   WebhookID,
		Help: "Posts the committed changes under a path to a URL as signed JSON, at least once and in order.",
		Keys: webhookKeys,
		New: func(env *custom.Env) (custom.ProcessFunc, error) {
			return (&webhook{env: env}).process, nil
		},
	}.Spec()
	spec.Validate = func(s custom.Settings) error {
		_, err := loadWebhookTarget(s)
		return err
	}
	return spec
}

type webhook struct {
	env    *custom.Env
	target *webhookTarget // nil until it is loaded, and after a failure
	// After a response with the status 413, requests are limited to reducedBytes until the monotonic time reducedUntilUs.
	reducedBytes   int
	reducedUntilUs int64
}

// reducedSizePeriod is how long the webhook keeps its requests small after a 413, before it tries stage.webhook.maxBytes again.
const reducedSizePeriod = 10 * time.Minute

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

func (w *webhook) process(ctx context.Context, commits []custom.Commit) (err error) {
	if w.target == nil { // a failure reloads the files, so that a new secret or CA needs no restart
		if w.target, err = loadWebhookTarget(w.env.Settings); err != nil {
			return err
		}
	}
	for done := 0; done < len(commits); {
		body, n, err := webhookBody(commits[done:], w.env.Settings.Bool("values"), w.maxBytes())
		if err == nil {
			err = w.post(ctx, body)
		}
		if err == nil {
			done += n
			continue
		}
		retry := &custom.RetryError{Err: err, Done: done, Failed: n}
		if response, ok := errors.AsType[*responseError](err); ok {
			retry.After = response.retryAfter
			switch {
			case response.status != http.StatusRequestEntityTooLarge:
			case n == 1:
				retry.Err = fmt.Errorf("%w; the request has %d bytes and cannot be split: raise the receiver's limit, or skip the commit",
					err, len(body))
			default:
				w.reducedBytes, w.reducedUntilUs = len(body)/2, w.env.Clock.MonoUs()+reducedSizePeriod.Microseconds()
				if w.env.Counter("splits").Inc(); retry.After == 0 {
					continue
				}
			}
		}
		w.target.client.CloseIdleConnections()
		w.target = nil
		return retry
	}
	return nil
}

// maxBytes returns the current limit on the size of a request body.
func (w *webhook) maxBytes() int {
	if w.reducedBytes > 0 && w.env.Clock.MonoUs() < w.reducedUntilUs {
		return w.reducedBytes
	}
	return int(w.env.Settings.Whole("maxBytes"))
}

// post sends one request. Its errors never contain the URL, which may include credentials, nor any text from the receiver's body.
func (w *webhook) post(ctx context.Context, body []byte) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, w.target.url, bytes.NewReader(body))
	if err != nil {
		return withoutURL(err)
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("User-Agent", "troupe-webhook")
	signWebhook(request.Header, w.target.keys, body, time.UnixMilli(w.env.Clock.WallMs()))
	w.env.Counter("requests").Inc()
	response, err := w.target.client.Do(request)
	if err != nil {
		return withoutURL(err)
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusSwitchingProtocols { // that body is the raw connection, to which no timeout applies
		_, _ = io.Copy(io.Discard, io.LimitReader(response.Body, maxResponseBytes)) // only the status matters
	}
	if response.StatusCode/100 == 2 {
		return nil
	}
	return &responseError{response.StatusCode, retryAfter(response.Header, time.UnixMilli(w.env.Clock.WallMs()))}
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
