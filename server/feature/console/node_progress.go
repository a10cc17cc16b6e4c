package console

import (
	"encoding/json"
	"net/http"
	"time"

	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
)

const (
	workEvery        = 200 * time.Millisecond // interval between progress reports
	workWriteTimeout = 20 * time.Second       // timeout for sending one line to the page
)

// Work is one line of the response to a long-running request. The last line has Done set.
type Work struct {
	Seen   int      `json:"seen,omitempty"` // nodes processed so far
	Done   bool     `json:"done,omitempty"`
	Result any      `json:"result,omitempty"`
	Fail   *Failure `json:"failure,omitempty"`
}

// work is like Service.answer, but for long-running requests: the response is a stream of JSON lines. The request's context is canceled
// when the page disconnects or aborts the request.
func (s *Service) work(f func(r *Request, progress func(seen int)) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		q := &Request{r, access.CallerOf(r.Context()), s}
		control, sent, kept := http.NewResponseController(w), time.Now(), time.Now()
		started := false
		send := func(line Work) {
			if !started {
				started = true
				feature.SetContentType(w, "application/x-ndjson")
			}
			_ = control.SetWriteDeadline(time.Now().Add(workWriteTimeout))
			_ = json.NewEncoder(w).Encode(line) // if the page has disconnected, the canceled context stops f
			_ = control.Flush()
		}
		result, err := f(q, func(seen int) {
			now := time.Now()
			if now.Sub(kept) > sessionIdle/4 { // keep the user's session from being closed as idle
				kept = now
				_, _ = q.Client()
			}
			if now.Sub(sent) >= workEvery {
				sent = now
				send(Work{Seen: seen})
			}
		})
		switch {
		case err != nil && !started:
			s.answer(func(*Request) (any, error) { return nil, err })(w, r)
		case err != nil:
			send(Work{Done: true, Result: result, Fail: failureOf(r, err)})
		default:
			send(Work{Done: true, Result: result})
		}
	}
}

// changing wraps a handler for Service.work with the write permission check, as Service.change does for ordinary handlers.
func (s *Service) changing(f func(*Request, func(int)) (any, error)) func(*Request, func(int)) (any, error) {
	return func(r *Request, progress func(int)) (any, error) {
		if err := r.mayChange(); err != nil {
			return nil, err
		}
		return f(r, progress)
	}
}
