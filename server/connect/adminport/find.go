package adminport

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/server/client"
)

// DefaultPort is the default admin port.
const DefaultPort = "8080"

// findTimeout is how long Find waits for the members to respond.
const findTimeout = 3 * time.Second

// Options identifies an ensemble and the HTTP client to reach it with.
type Options struct {
	// Servers lists client addresses as host:port[,host:port…]. Find searches for the admin port on the same hosts.
	Servers string
	// Admin is the address of the admin port, as [https://]host:port. If it is empty, Find searches for it.
	Admin string
	HTTP  *http.Client // see connect.NewHTTP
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

// NotFoundError is returned by Find when no admin port is found.
type NotFoundError struct {
	Tried error // errors from the ports that were tried
}

// Error implements error.
func (e *NotFoundError) Error() string {
	return fmt.Sprintf("no admin port found on any member; specify one with --admin HOST:PORT: %v", e.Tried)
}

// Unwrap returns the errors from the ports that were tried.
func (e *NotFoundError) Unwrap() error { return e.Tried }

// Port is the admin port of a member.
type Port struct {
	base string // scheme://host:port
	http *http.Client
}

// String returns the port's base URL.
func (p *Port) String() string { return p.base }

// Find returns the admin port of a member of the ensemble. It skips a host whose DefaultPort belongs to a different ensemble.
func Find(ctx context.Context, o Options) (*Port, error) {
	if o.Admin != "" {
		base, err := baseURL(o.Admin)
		return &Port{base, o.HTTP}, err
	}
	servers, _, err := client.ParseServers(o.Servers)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, findTimeout)
	defer cancel()
	errs := make([]error, len(servers))
	found := make(chan *Port, len(servers))
	var all sync.WaitGroup
	for i, server := range servers {
		all.Go(func() {
			p, err := probe(ctx, o.HTTP, server)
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
	return nil, &NotFoundError{joinUnique(errs)}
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
func probe(ctx context.Context, c *http.Client, server string) (*Port, error) {
	host, port, err := net.SplitHostPort(server)
	if err != nil {
		return nil, err
	}
	p := &Port{"http://" + net.JoinHostPort(host, DefaultPort), c}
	var found struct {
		Clients []string
		Members []struct{ Client string }
	}
	if err := p.Get(ctx, "/members", nil, &found); err != nil {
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

// baseURL converts [https://]host:port to a base URL. Other commands accept the address with the path of the admin commands appended,
// so baseURL accepts a path too and drops it.
func baseURL(text string) (string, error) {
	scheme, rest := "http://", strings.TrimPrefix(text, "http://")
	if secure, ok := strings.CutPrefix(text, "https://"); ok {
		scheme, rest = "https://", secure
	}
	address, _, _ := strings.Cut(rest, "/")
	host, port, err := net.SplitHostPort(address)
	if err != nil || host == "" || !isPort(port) {
		return "", fmt.Errorf("--admin %q: expected host:port, for example 127.0.0.1:%s", text, DefaultPort)
	}
	return scheme + address, nil
}
