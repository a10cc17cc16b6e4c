package console

import (
	"net/http"
	"time"
)

// workEvery is the interval between progress reports.
const workEvery = 200 * time.Millisecond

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
		q := &Request{Call: s.env.NewCall(w, r), s: s}
		sent := time.Now()
		kept := sent
		send := func(line Work) { _ = q.Send(line) } // if the page has disconnected, the canceled context stops f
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
		case err != nil && !q.Streaming():
			writeFailure(w, r, err)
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
