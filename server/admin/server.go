package admin

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
)

const (
	adminHeaderTimeout = 10 * time.Second // timeout for receiving the request headers
	adminWriteTimeout  = time.Minute      // timeout for writing a response
	adminStopTimeout   = time.Second      // grace period for in-flight responses at shutdown
	adminHeaderBytes   = 16 << 10
)

// Server runs the HTTP ports that operators use.
type Server struct {
	env         *words.Environment
	features    *feature.Set
	log         zerolog.Logger
	authorizer  *access.Authorizer
	served      http.Handler // serves the admin port and the operator calls on the client port; set even if admin.enableServer is false
	operators   *idleConns   // the operator connections on the client port that may be evicted
	ports       []*httpPort
	address     atomic.Value      // of the admin port, as a string
	unopened    []feature.Finding // a note for each port that could not be opened; constant after Open
	stopPeriods func()
}

// httpPort is one port with its HTTP server.
type httpPort struct {
	http     *http.Server
	listener net.Listener
	secure   *portTLS // nil without TLS
	done     chan struct{}
}

// New creates the admin server for a set of features, which may grow until Open. The caller must call Close.
func New(env *words.Environment, features *feature.Set) *Server {
	a := &Server{env: env, features: features, log: env.Log("admin"), operators: newIdleConns(maxIdleOperators)}
	a.authorizer = a.newAuthorizer(env.Config.AdminTLS.NeedClient)
	a.stopPeriods = beginPeriods(env.Runtime.Metrics)
	return a
}

// Open serves the routes and metrics of all features on the configured ports: the admin port and the ports of the metrics provider.
//
// On an ensemble member, a port that cannot be opened only causes a warning and a finding, as in ZooKeeper, because several members on one
// machine compete for the default port. On a standalone server, failing to open an explicitly configured port is an error, which names the
// configuration key and the port.
func (a *Server) Open() (err error) {
	a.served = a.handler(a.routes())
	if a.env.Config.Admin.Enabled {
		err = a.openMain()
	}
	if err == nil && a.env.Config.Metrics.Enabled {
		err = a.openMetrics()
	}
	a.features.Add(feature.Parts{Findings: func() []feature.Finding { return a.unopened }})
	return err
}

// openMain opens the admin port.
func (a *Server) openMain() error {
	c := a.env.Config.Admin
	secure, err := a.adminTLS()
	var p *httpPort
	if err == nil {
		p, err = a.listen("admin.serverPort", c.Address, c.Port, a.served, c.IdleTimeout, secure)
	}
	switch {
	case err == nil:
		a.address.Store(p.listener.Addr().String())
		a.log.Info().Msgf("commands at %s://%s%s", secure.scheme(), p.listener.Addr(), c.CommandURL)
		a.warnOpen(p, "admin.serverAddress", a.anonymousAccess())
		return nil
	case !a.portOptional("admin.serverPort"):
		return fmt.Errorf("%w, or disable the admin server with admin.enableServer=false", err)
	}
	a.noteUnopened("admin", err)
	a.log.Warn().Msgf("HTTP commands, probes and metrics are unavailable (admin.serverPort): %v, or disable the admin server with "+
		"admin.enableServer=false", err)
	return nil
}

// openMetrics opens the ports of the metrics provider: a plaintext port, a TLS port, or one port for both.
func (a *Server) openMetrics() error {
	c := a.env.Config
	mux := http.NewServeMux()
	mux.Handle("/metrics", a.newAuthorizer(false).Wrap(access.Viewer, a.metricsRoute(a.registry())))
	if c.AdminTLS.MetricsPort < 0 || c.MetricsPlain() && !c.MetricsShare() {
		if err := a.openMetricsPort("metricsProvider.httpPort", c.Metrics.Port, mux, nil, nil); err != nil {
			return err
		}
	}
	if c.AdminTLS.MetricsPort < 0 {
		return nil
	}
	secure, err := a.metricsTLS()
	return a.openMetricsPort("metricsProvider.httpsPort", c.AdminTLS.MetricsPort, mux, secure, err)
}

// openMetricsPort opens one metrics port. If the err argument is not nil, the port is not opened and err is handled like a failure to
// open it.
func (a *Server) openMetricsPort(key string, port int, h http.Handler, secure *portTLS, err error) error {
	var p *httpPort
	if c := a.env.Config; err == nil {
		p, err = a.listen(key, c.Metrics.Host, port, forbidTrace(h), c.Admin.IdleTimeout, secure)
	}
	switch {
	case err == nil:
		a.log.Info().Msgf("metrics at %s://%s/metrics", secure.scheme(), p.listener.Addr())
		a.warnOpen(p, "metricsProvider.httpHost", "read the numbers of nodes, clients and requests")
		return nil
	case !a.portOptional(key):
		return fmt.Errorf("%w, or leave metricsProvider.className empty", err)
	}
	a.noteUnopened("metrics", err)
	a.log.Warn().Msgf("the metrics port is unavailable (%s): %v, or leave metricsProvider.className empty", key, err)
	return nil
}

// noteUnopened adds a note to the status, because the server continues without a port.
func (a *Server) noteUnopened(port string, err error) {
	text := fmt.Sprintf("its %s port is closed until a restart: %v", port, err)
	a.unopened = append(a.unopened, feature.Finding{Code: "port_not_open", Text: text})
}

// portOptional reports whether the server keeps running if the port with the given key cannot be opened.
func (a *Server) portOptional(key string) bool {
	return a.env.Config.Ensemble.Distributed() || !a.env.Config.IsSet(key)
}

// registry returns a registry with all of this server's metrics.
func (a *Server) registry() *prometheus.Registry {
	r := newMetricsRegistry(a.env, a.features)
	if a.env.Config.Metrics.JVM {
		r.MustRegister(jvmCollector{})
	}
	return r
}

// listen opens a port and serves on it until Close is called.
func (a *Server) listen(key, host string, port int, h http.Handler, idle time.Duration, secure *portTLS) (*httpPort, error) {
	if host == "0.0.0.0" { // in zoo.cfg this means all interfaces, including IPv6
		host = ""
	}
	address := net.JoinHostPort(host, strconv.Itoa(port))
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, config.ListenError(key, address, err)
	}
	h = access.OnlyKnownNames(a.env.Config.Admin, host, listener.Addr(), h)
	accepted := &tlsListener{Listener: engine.LeaveFiles(listener, a.rejected), plain: func() {}, failed: a.handshakeFailed}
	if secure != nil {
		h = secure.secured(h)
		accepted.source = secure.source
		accepted.plain = a.env.Runtime.Metrics.InsecureAdmin.Inc
	}
	idlers := newIdleConns(maxIdleConns)
	p := &httpPort{listener: listener, secure: secure, done: make(chan struct{}), http: &http.Server{
		Handler:  idlers.markActive(feature.LimitBodyTime(feature.MaxBodyLag, h)),
		ErrorLog: log.New(httpErrors{a}, "", 0), ConnContext: rememberConn, ConnState: idlers.changed,
		IdleTimeout: idle, ReadHeaderTimeout: adminHeaderTimeout, WriteTimeout: adminWriteTimeout, MaxHeaderBytes: adminHeaderBytes,
		DisableGeneralOptionsHandler: true,
	}}
	a.ports = append(a.ports, p)
	go func() {
		defer close(p.done)
		if err := p.http.Serve(accepted); err != nil && !errors.Is(err, http.ErrServerClosed) {
			a.log.Error().Err(err).Msgf("HTTP server on %s failed", address)
		}
	}()
	return p, nil
}

func (a *Server) rejected(err error) {
	engine.Limited(a.env.Runtime).On(&a.log, zerolog.ErrorLevel, "accept").Err(err).Msg("temporarily unable to accept connections")
}

// httpErrors logs the errors of net/http with a rate limit, because clients can trigger most of them.
type httpErrors struct{ a *Server }

// Write implements io.Writer. Each call carries one line.
func (w httpErrors) Write(line []byte) (int, error) {
	text := strings.TrimSpace(string(line))
	engine.Limited(w.a.env.Runtime).On(&w.a.log, zerolog.WarnLevel, text).Msg(text)
	return len(line), nil
}

// Address returns the admin server's listen address, or "" if it is disabled.
func (a *Server) Address() string {
	address, _ := a.address.Load().(string)
	return address
}

// Close gives in-flight responses a short time to finish and then closes the ports.
func (a *Server) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), adminStopTimeout)
	defer cancel()
	for _, p := range a.ports {
		if p.http.Shutdown(ctx) != nil {
			_ = p.http.Close()
		}
		<-p.done
	}
	a.stopPeriods()
}

// forbidTrace rejects TRACE, as ZooKeeper does, because it would echo a request's cookies and credentials to a script. The handlers
// check all other methods.
func forbidTrace(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodTrace {
			http.Error(w, "TRACE is forbidden", http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}
