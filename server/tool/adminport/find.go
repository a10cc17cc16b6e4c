package adminport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/actors/security/dns"
	"github.com/troupekeeper/troupe/server/client"
)

// DefaultPort is the default admin port.
const DefaultPort = "8080"

// findTimeout is the default of Options.Timeout.
const findTimeout = 3 * time.Second

// Options identifies an ensemble and the HTTP client to reach it with.
type Options struct {
	// Servers lists client addresses as host:port[,host:port…]. Find tries them first, and then the admin port on the same hosts.
	Servers string
	// Admin is the address of the admin port, as [https://]host:port[/prefix]. If it is empty, Find searches for it.
	Admin string
	HTTP  *http.Client // see connect.HTTPOptions
	// AnyEnsemble means that Servers is a default and not the user's choice. If those servers do not respond, Find accepts the default admin
	// port regardless of its ensemble.
	AnyEnsemble bool
	// Timeout is how long Find waits for each kind of port. If it is 0, Find waits three seconds.
	Timeout time.Duration
}

// Check validates the addresses without contacting any server.
func (o Options) Check() error {
	if o.Admin != "" {
		_, err := baseURL(o.Admin)
		return err
	}
	servers, _, err := client.ParseServers(o.Servers)
	for _, server := range servers {
		if _, port, bad := net.SplitHostPort(server); err == nil && (bad != nil || !isPort(port)) {
			err = fmt.Errorf("--server %q: expected host:port[,host:port…], for example zk1:2181", o.Servers)
		}
	}
	return err
}

func isPort(text string) bool {
	n, err := strconv.ParseUint(text, 10, 16)
	return err == nil && n > 0
}

// NotFoundError is returned by Find when neither a client port nor an admin port accepts operator requests.
type NotFoundError struct {
	Tried error // errors from the ports that were tried
}

// Error implements error.
func (e *NotFoundError) Error() string {
	return fmt.Sprintf("no server accepts operator commands; check --server, or specify an admin port with --admin HOST:PORT: %v", e.Tried)
}

// Unwrap returns the errors from the ports that were tried.
func (e *NotFoundError) Unwrap() error { return e.Tried }

// Port is a port of a member that accepts operator requests: its client port or its admin port. It is safe for concurrent use.
type Port struct {
	base string // scheme://host:port, and the path prefix of a proxy
	http *http.Client
	// fallback is used for requests that a client port denies. It is nil for an admin port.
	fallback *fallback
}

// String returns the address of a client port, or the base URL of an admin port.
func (p *Port) String() string { return strings.TrimPrefix(p.base, Scheme+"://") }

// HasPrefix reports whether the port's address has a path.
func (p *Port) HasPrefix() bool { return strings.Count(p.base, "/") > len("//") }

// IsClientPort reports whether requests are sent to a client port.
func (p *Port) IsClientPort() bool { return p.fallback != nil }

// Find returns a port of a member of the ensemble. Unless o.Admin is set, it prefers the client ports in o.Servers. If none of them accepts
// operator requests, it tries DefaultPort on the same hosts, and skips a host on which that port belongs to a different ensemble.
func Find(ctx context.Context, o Options) (*Port, error) {
	if o.Admin != "" {
		base, err := baseURL(o.Admin)
		return &Port{base: base, http: o.HTTP}, err
	}
	p, err := FindClientPort(ctx, o)
	var none *NotFoundError
	if !errors.As(err, &none) {
		return p, err
	}
	servers, _, err := client.ParseServers(o.Servers)
	if err != nil {
		return nil, err
	}
	p, tried := o.findDefault(ctx, servers)
	if p != nil {
		return p, nil
	}
	if errors.Is(none, context.DeadlineExceeded) { // an HTTP server takes the handshake for the start of a request
		if p, _ := o.first(ctx, servers, probeHTTP); p != nil {
			return nil, &NotFoundError{fmt.Errorf("%s: %w, or pass the address with --admin", p, client.ErrHTTP)}
		}
	}
	return nil, &NotFoundError{errors.Join(none.Tried, joinUnique(tried))}
}

// FindClientPort returns one of the client ports in o.Servers that accepts operator requests, or a *NotFoundError. If a server refuses
// the SASL credentials, it returns that error instead, because trying another kind of port would hide a wrong password.
func FindClientPort(ctx context.Context, o Options) (*Port, error) {
	servers, _, err := client.ParseServers(o.Servers)
	if err != nil {
		return nil, err
	}
	p, tried := o.first(ctx, servers, func(ctx context.Context, server string) (*Port, error) { return probeClientPort(ctx, o.HTTP, server) })
	if p != nil {
		p.fallback = &fallback{servers: servers}
		return p, nil
	}
	err = joinUnique(tried)
	if refused := (*client.SASLError)(nil); errors.As(err, &refused) {
		return nil, refused
	}
	return nil, &NotFoundError{err}
}

// findDefault returns the default admin port on one of the servers' hosts, or nil and the reason for each server.
func (o Options) findDefault(ctx context.Context, servers []string) (*Port, []error) {
	return o.first(ctx, servers, func(ctx context.Context, server string) (*Port, error) {
		return probe(ctx, o.HTTP, server, o.AnyEnsemble)
	})
}

// first tries all servers concurrently and returns the first port that is found, or nil and the error for each server.
func (o Options) first(ctx context.Context, servers []string, try func(context.Context, string) (*Port, error)) (*Port, []error) {
	ctx, cancel := dns.WithTimeout(ctx, cmp.Or(o.Timeout, findTimeout))
	defer cancel()
	errs := make([]error, len(servers))
	found := make(chan *Port, len(servers))
	var all sync.WaitGroup
	for i, server := range servers {
		all.Go(func() {
			p, err := try(ctx, server)
			if errs[i] = err; err == nil {
				found <- p
			}
		})
	}
	go func() {
		all.Wait()
		close(found)
	}()
	if p := <-found; p != nil {
		return p, nil
	}
	return nil, errs
}

// probeClientPort checks that a client port accepts operator requests. Any HTTP response proves that.
func probeClientPort(ctx context.Context, c *http.Client, server string) (*Port, error) {
	p := &Port{base: (&url.URL{Scheme: Scheme, Host: server}).String(), http: c}
	return p, p.responds(ctx)
}

// probeHTTP checks whether a supposed client port responds to HTTP. It sends no credentials.
func probeHTTP(ctx context.Context, server string) (*Port, error) {
	p := &Port{base: "http://" + server, http: &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}}
	return p, p.responds(ctx)
}

// responds returns nil if the port sends any HTTP response.
func (p *Port) responds(ctx context.Context) error {
	if err := p.Get(ctx, "/healthz", nil, nil); !errors.As(err, new(*Error)) {
		return err
	}
	return nil
}

// joinUnique is like errors.Join but drops duplicates, which occur when several members share a host.
func joinUnique(errs []error) error {
	var once []error
	for _, err := range errs {
		if !slices.ContainsFunc(once, func(o error) bool { return o.Error() == err.Error() }) {
			once = append(once, err)
		}
	}
	return errors.Join(once...)
}

// probe checks that the default admin port on the host of the given client address belongs to the same ensemble as that address.
// If anyEnsemble is true, it only checks that the port responds.
func probe(ctx context.Context, c *http.Client, server string, anyEnsemble bool) (*Port, error) {
	host, port, err := net.SplitHostPort(server)
	if err != nil {
		return nil, err
	}
	p := &Port{base: "http://" + net.JoinHostPort(host, DefaultPort), http: c}
	var found struct {
		Clients []string
		Members []struct{ Client string }
	}
	err = p.Get(ctx, "/members", nil, &found)
	if plain := (*Error)(nil); errors.As(err, &plain) && plain.Status == http.StatusBadRequest { // the port may accept only HTTPS
		p.base = "https://" + net.JoinHostPort(host, DefaultPort)
		err = p.Get(ctx, "/members", nil, &found)
	}
	if anyEnsemble && (err == nil || errors.As(err, new(*Error))) {
		return p, nil
	}
	if err != nil {
		return nil, err
	}
	for _, m := range found.Members {
		found.Clients = append(found.Clients, m.Client)
	}
	if !slices.ContainsFunc(found.Clients, func(a string) bool { return strings.HasSuffix(a, ":"+port) }) {
		return nil, fmt.Errorf("%s belongs to a different ensemble: its clients connect to %s, not to port %s",
			p, strings.Join(found.Clients, ", "), port)
	}
	return p, nil
}

// baseURL converts [https://]host:port[/prefix] to a base URL. The prefix is never dropped, because a proxy may serve another ensemble
// at its root. The address may end in /commands, as the URL of ZooKeeper's AdminServer does.
func baseURL(text string) (string, error) {
	scheme, rest := "http://", strings.TrimPrefix(text, "http://")
	if secure, ok := strings.CutPrefix(text, "https://"); ok {
		scheme, rest = "https://", secure
	}
	address, _, _ := strings.Cut(rest, "/")
	prefix := strings.TrimSuffix(strings.TrimRight(rest[len(address):], "/"), "/commands")
	if scheme == "https://" && (!strings.Contains(address, ":") || strings.HasSuffix(address, "]")) {
		address += ":443"
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil || host == "" || !isPort(port) || strings.ContainsAny(prefix, "?#") {
		return "", fmt.Errorf("--admin %q: expected host:port, for example 127.0.0.1:%s", text, DefaultPort)
	}
	return scheme + address + prefix, nil
}
