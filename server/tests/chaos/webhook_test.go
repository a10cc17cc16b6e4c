package chaos

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/server/servertest"
)

var webhookKey = bytes.Repeat([]byte("test"), 8)

func hookedPath(n int) string { return "/hooked" + strconv.Itoa(n) }

// receiver expects the creation of hookedPath(0), hookedPath(1) and so on. A change may be repeated, but none may be skipped.
type receiver struct {
	t       *testing.T
	stalled chan struct{} // receives a value when a request starts to hang

	mu                sync.Mutex
	resume            chan struct{} // if not nil, requests hang until it is closed, and then fail
	requests          int
	accepted, repeats int
}

// ServeHTTP fails every fifth request, in addition to those that hang.
func (r *receiver) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	body, err := io.ReadAll(request.Body)
	if err != nil {
		return // the sender was killed
	}
	mac := hmac.New(sha256.New, webhookKey)
	fmt.Fprintf(mac, "%s.%s.%s", request.Header.Get("Webhook-Id"), request.Header.Get("Webhook-Timestamp"), body)
	if got := request.Header.Get("Webhook-Signature"); got != "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)) {
		r.t.Errorf("invalid signature %q", got)
	}
	r.mu.Lock()
	r.requests++
	resume, fails := r.resume, r.resume != nil || r.requests%5 == 0
	r.mu.Unlock()
	if resume != nil {
		select {
		case r.stalled <- struct{}{}:
		case <-resume:
		}
		<-resume
	}
	if fails {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	r.accept(body)
}

func (r *receiver) accept(body []byte) {
	var batch struct {
		Type   string
		Events []struct{ Changes []struct{ Path string } }
	}
	if err := json.Unmarshal(body, &batch); err != nil || batch.Type != "changes" {
		r.t.Errorf("unexpected request %s: %v", body, err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, event := range batch.Events {
		for _, change := range event.Changes {
			var n int
			switch _, err := fmt.Sscanf(change.Path, "/hooked%d", &n); {
			case err != nil:
			case n < r.accepted:
				r.repeats++
			case n > r.accepted:
				r.t.Errorf("received %s before %s", change.Path, hookedPath(r.accepted))
				fallthrough
			default:
				r.accepted = n + 1
			}
		}
	}
}

// stall makes requests hang until the returned function is called.
func (r *receiver) stall() (resume func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.resume = make(chan struct{})
	return sync.OnceFunc(func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		close(r.resume)
		r.resume = nil
	})
}

// await waits until n changes have been accepted, and returns the number of repeated ones.
func (r *receiver) await(ctx context.Context, n int) (repeats int, err error) {
	err = servertest.Poll(ctx, "the receiver has the changes", func() error {
		r.mu.Lock()
		defer r.mu.Unlock()
		if repeats = r.repeats; r.accepted < n {
			return fmt.Errorf("it has %d of %d", r.accepted, n)
		}
		return nil
	})
	return repeats, err
}

// TestWebhookMissesNothing kills and transfers the leader while the receiver hangs and changes are waiting for delivery.
func TestWebhookMissesNothing(t *testing.T) {
	t.Parallel()
	r := &receiver{t: t, stalled: make(chan struct{})}
	server := httptest.NewServer(r)
	t.Cleanup(server.Close)
	e := newCustomEnsemble(t, map[string]string{
		"stages": "webhook,schema", "stage.webhook.url": server.URL, "stage.webhook.batch": "7",
		"stage.webhook.secret": "whsec_" + base64.StdEncoding.EncodeToString(webhookKey),
	})
	ctx := testContext(t, 5*time.Minute)
	e.install(*customFlag)
	e.StartAll()
	written := 0
	write := func() {
		var paths []string
		for end := written + 25; written < end; written++ {
			paths = append(paths, hookedPath(written))
		}
		e.must(e.create(ctx, "", paths...))
	}
	for round := range 6 {
		resume := r.stall()
		t.Cleanup(resume)
		write()
		servertest.Receive(t, "the webhook sends a request", r.stalled)
		e.changeLeader(ctx, round%2 == 0)
		resume()
		write()
		_, err := r.await(ctx, written-20) // the next round starts while changes may still be waiting
		e.must(err)
	}
	repeats, err := r.await(ctx, written)
	e.must(err)
	say("the webhook delivered %d changes across 3 kills and 3 transfers, in order; %d were repeated", written, repeats)
}

// changeLeader kills and restarts the leader, or else transfers leadership. It returns when all members serve again.
func (e *customEnsemble) changeLeader(ctx context.Context, kill bool) {
	e.t.Helper()
	leader := e.settledLeader()
	if kill {
		leader.Kill()
		e.AwaitServing()
		leader.Start()
	} else {
		e.must(e.troupe(ctx, "cli", "--server", leader.Address(), "move-leader", strconv.Itoa(e.Running(leader)[0].ID)))
	}
	e.AwaitServing()
}
