package stages

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
)

// WebhookID is the ID of the webhook stage.
const WebhookID = "webhook"

var webhookKeys = slices.Concat(endpointKeys, []custom.Key{
	{Name: "values", Kind: custom.KeyBool, Default: "false", Help: "Includes the values of nodes, regardless of their ACLs."},
	{
		Name: "maxBytes", Kind: custom.KeyWhole, Default: "1048576", Min: 1024, Max: 64 << 20,
		Help: "Maximum size of a request body. A single transaction that is larger is sent in its own request.",
	},
	{Name: "timeout", Kind: custom.KeyMillis, Default: "10000", Min: 1, Max: 60_000, Help: "Timeout of one request."},
})

// Webhook returns the stage that posts committed changes to a URL, at least once and in order. Its requests are signed according to the
// Standard Webhooks specification.
func Webhook() custom.Spec {
	return custom.Consumer{
		ID:   WebhookID,
		Help: "Posts the committed changes under a path to a URL as signed JSON, at least once and in order.",
		Keys: webhookKeys,
		New: func(env *custom.Env) (custom.ProcessFunc, error) {
			return (&webhook{env: env}).process, nil
		},
		Validate: func(s custom.Settings) error {
			_, err := loadEndpoint(WebhookID, s, 1)
			return err
		},
	}.Spec()
}

type webhook struct {
	env    *custom.Env
	target *endpoint // nil until it is loaded, and after a failure
	// After a response with the status 413, requests are limited to reducedBytes until the monotonic time reducedUntilUs.
	reducedBytes   int
	reducedUntilUs int64
}

// reducedSizePeriod is how long the webhook keeps its requests small after a 413, before it tries stage.webhook.maxBytes again.
const reducedSizePeriod = 10 * time.Minute

func (w *webhook) process(ctx context.Context, commits []custom.Commit) (err error) {
	if w.target == nil { // a failure reloads the files, so that a new secret or CA needs no restart
		if w.target, err = loadEndpoint(WebhookID, w.env.Settings, 1); err != nil {
			return err
		}
	}
	for done := 0; done < len(commits); {
		body, n, err := webhookBody(commits[done:], w.env.Settings.Bool("values"), w.maxBytes())
		if err == nil {
			err = w.target.post(ctx, w.env, body, nil)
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
