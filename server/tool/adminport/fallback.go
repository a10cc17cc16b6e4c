package adminport

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

// detailTimeout limits the search for an admin port if the client port has already sent a reduced response. It is short, because a
// firewall often drops connections to that port silently.
const detailTimeout = time.Second

// fallback sends the requests that a client port denies to the ensemble's default admin port. That port may be open to everyone, or
// recognize a local user. It never receives credentials: the client port has already found them insufficient, and the default port may
// belong to another program.
type fallback struct {
	servers []string
	search  sync.Once
	admin   *Port       // nil if the search found none
	served  atomic.Bool // the admin port has served a denied request, so it is tried first and no further refusals are audited
}

func (f *fallback) send(ctx context.Context, clientPort *Port, q request) (*http.Response, error) {
	anonymous := Anonymously(ctx)
	if f.served.Load() {
		resp, err := f.admin.send(anonymous, q)
		if !Denied(err) || !q.repeatable() {
			return resp, err
		}
		return clientPort.send(ctx, q)
	}
	resp, err := clientPort.send(ctx, q)
	reduced := err == nil && resp.Header.Get(ReducedHeader) != ""
	if (!reduced && !Denied(err)) || !q.repeatable() {
		return resp, err
	}
	f.search.Do(func() {
		timeout := findTimeout
		if reduced {
			timeout = detailTimeout
		}
		searching, cancel := context.WithTimeout(anonymous, timeout)
		defer cancel()
		f.admin, _ = Options{HTTP: clientPort.http}.findDefault(searching, f.servers) // without an admin port, the client port's response applies
	})
	if f.admin == nil {
		return resp, err
	}
	other, otherErr := f.admin.send(anonymous, q)
	if Denied(otherErr) || (reduced && otherErr != nil) {
		return resp, err
	}
	if reduced {
		_ = resp.Body.Close() // the complete response replaces it
	}
	f.served.Store(true)
	return other, otherErr
}

// Denied reports whether a server refused a request because of the caller's credentials, without executing it.
func Denied(err error) bool {
	var e *Error
	return errors.As(err, &e) && (e.Status == http.StatusUnauthorized || e.Status == http.StatusForbidden)
}

// repeatable reports whether the request can be sent again, because none of its body has been read.
func (q request) repeatable() bool { return q.body == nil || !q.body.begun.Load() }
