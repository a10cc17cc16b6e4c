package admin

import (
	"context"
	"errors"
	"log"
	"net"
	"net/http"
	"strings"
	"sync"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
)

const (
	// maxIdleOperators is the maximum number of operator connections on which no caller with a role has a request in progress. Other
	// requests do not protect a connection, because anyone could then occupy all operator connections with slow requests. The limit is lower
	// than maxIdleConns, because these connections count toward the limits for clients.
	maxIdleOperators = 32
	// operatorBacklog is how many operator connections may wait for the HTTP server to accept them.
	operatorBacklog = 128
)

// operatorConn is a connection from the client port, with the identities that its client has proved.
type operatorConn struct {
	net.Conn
	ids []messages.Identity
}

// ServeClientPort starts serving the admin routes to operator connections from the client port, until Close is called. It returns the
// function that hands over such a connection; see connection.OperatorHandler.
func (a *Server) ServeClientPort() func(net.Conn, []messages.Identity) bool {
	c := a.env.Config.Admin
	queue := &connQueue{conns: make(chan net.Conn, operatorBacklog)}
	p := &httpPort{listener: queue, done: make(chan struct{}), http: &http.Server{
		Handler:  feature.LimitBodyTime(feature.MaxBodyLag, atDefaultCommandURL(c.CommandURL, a.served)),
		ErrorLog: log.New(httpErrors{a}, "", 0), ConnState: a.operators.changed,
		ConnContext: func(ctx context.Context, conn net.Conn) context.Context {
			return access.WithClientPort(rememberConn(ctx, conn), conn.(*operatorConn).ids)
		},
		IdleTimeout: c.IdleTimeout, ReadHeaderTimeout: adminHeaderTimeout, WriteTimeout: adminWriteTimeout, MaxHeaderBytes: adminHeaderBytes,
		DisableGeneralOptionsHandler: true,
	}}
	a.ports = append(a.ports, p)
	go func() {
		defer close(p.done)
		if err := p.http.Serve(queue); !errors.Is(err, http.ErrServerClosed) {
			a.log.Error().Err(err).Msg("HTTP server for operator connections on the client port failed")
		}
	}()
	return func(conn net.Conn, ids []messages.Identity) bool { return queue.offer(&operatorConn{conn, ids}) }
}

// atDefaultCommandURL serves the commands below /commands regardless of admin.commandURL, because a client address has no path.
func atDefaultCommandURL(configured string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if name, ok := strings.CutPrefix(r.URL.Path, "/commands/"); ok {
			r = r.Clone(r.Context())
			r.URL.Path, r.URL.RawPath = "/"+strings.Trim(configured, "/")+"/"+name, ""
		}
		next.ServeHTTP(w, r)
	})
}

// connQueue is a net.Listener for connections that another listener has accepted.
type connQueue struct {
	conns chan net.Conn

	mu     sync.Mutex
	closed bool
}

// offer queues a connection. It returns false if the queue is full or closed.
func (q *connQueue) offer(conn net.Conn) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed || len(q.conns) == cap(q.conns) {
		return false
	}
	q.conns <- conn
	return true
}

// Accept implements net.Listener.
func (q *connQueue) Accept() (net.Conn, error) {
	if conn, ok := <-q.conns; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}

// Close implements net.Listener.
func (q *connQueue) Close() error {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		return nil
	}
	q.closed = true
	close(q.conns)
	var err error
	for conn := range q.conns {
		err = errors.Join(err, conn.Close())
	}
	return err
}

// Addr implements net.Listener. The queue has no address of its own.
func (q *connQueue) Addr() net.Addr { return &net.TCPAddr{} }
