package commands

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/security/dns"
	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

const (
	// DefaultAdmin is the default address of the admin server.
	DefaultAdmin = "127.0.0.1:" + adminport.DefaultPort

	adminTimeout      = 30 * time.Second // a leadership transfer can take a while
	adminProbeTimeout = 3 * time.Second  // per server, when several candidates are probed
	maxAdminResponse  = 16 << 20
)

// errNoAdmin indicates that the server's admin server was not found at the expected address.
var errNoAdmin = errors.New("cannot find this server's admin server")

// errAdminRejects indicates that the admin server was found but rejected the caller.
var errAdminRejects = errors.New("request rejected")

// notFound is an admin server's response that a node or a session does not exist.
type notFound struct{ error }

// Unwrap returns the server's error.
func (n notFound) Unwrap() error { return n.error }

// admin is one admin server. It may belong to ZooKeeper, which supports only the admin commands and none of Troupe's other routes.
type admin struct{ port *adminport.Port }

// adminAt returns the admin server at [https://]host:port[/path]. The path is a proxy's prefix, or the server's admin.commandURL.
func (env *Env) adminAt(ctx context.Context, address string) (admin, error) {
	port, err := adminport.Find(ctx, adminport.Options{Admin: address, HTTP: env.httpClient()})
	if err != nil {
		return admin{}, fmt.Errorf("invalid --admin %q: expected host:port, for example %s", config.HideSecrets(address), DefaultAdmin)
	}
	return admin{port}, nil
}

func (env *Env) httpClient() *http.Client {
	if env.HTTP == nil {
		return connect.NewHTTP(nil, nil)
	}
	return env.HTTP
}

// findAdmin returns the admin server that --admin specifies. Without that flag, it prefers the client ports of the session's servers. For
// ZooKeeper it probes the default admin port on their hosts. If the leads argument is true, it then prefers the
// leader's admin server.
func (env *Env) findAdmin(ctx context.Context, leads bool) (admin, error) {
	if env.Admin != "" && !env.defaultAdminClosed(ctx) {
		return env.adminAt(ctx, env.Admin)
	}
	servers, _, err := client.ParseServers(env.Servers)
	if err != nil {
		return admin{}, err
	}
	port, err := adminport.FindClientPort(ctx, adminport.Options{Servers: env.Servers, HTTP: env.httpClient()})
	if err == nil {
		return admin{port}, nil
	}
	var none *adminport.NotFoundError
	if !errors.As(err, &none) {
		return admin{}, err
	}
	var failed []error
	var follower admin
	for _, server := range servers {
		found, err := env.adminOf(ctx, server)
		if err == nil && (!leads || found.leads(ctx)) {
			return found, nil
		}
		if err == nil {
			follower = found
			continue
		}
		if !slices.ContainsFunc(failed, func(other error) bool { return other.Error() == err.Error() }) { // several servers may share a host
			failed = append(failed, err)
		}
	}
	if follower.port != nil {
		return follower, nil
	}
	return admin{}, errors.Join(append(failed, none.Tried)...)
}

// defaultAdminClosed reports whether the user has named no server, and the default admin port refuses connections.
func (env *Env) defaultAdminClosed(ctx context.Context) bool {
	if env.Admin != DefaultAdmin || env.Servers != operate.DefaultServer {
		return false
	}
	conn, err := (&net.Dialer{Timeout: adminProbeTimeout}).DialContext(ctx, "tcp", DefaultAdmin)
	if err == nil {
		_ = conn.Close() // nothing was written
	}
	return err != nil
}

// adminOf finds the admin server that belongs to the given client address. It verifies the match, because on a host with several
// servers the default admin port may belong to a different server.
func (env *Env) adminOf(ctx context.Context, server string) (admin, error) {
	host, port, err := net.SplitHostPort(server)
	if err != nil {
		return admin{}, err
	}
	address := net.JoinHostPort(host, cmp.Or(env.adminPort, adminport.DefaultPort))
	found, err := env.adminAt(ctx, address)
	if err != nil {
		return admin{}, err
	}
	var conf struct {
		ClientPort int `json:"client_port"`
	}
	probeCtx, cancel := dns.WithTimeout(ctx, adminProbeTimeout)
	defer cancel()
	if err := found.ask(probeCtx, http.MethodGet, "configuration", nil, &conf); err != nil {
		return admin{}, err
	}
	if strconv.Itoa(conf.ClientPort) != port && env.Secure {
		return admin{}, fmt.Errorf("%w at %s: that admin port reports client port %d, so it is unknown whether it belongs to the server with "+
			"TLS port %s",
			errNoAdmin, address, conf.ClientPort, port)
	}
	if strconv.Itoa(conf.ClientPort) != port {
		return admin{}, fmt.Errorf("%w at %s: that admin port belongs to another server, with client port %d instead of %s",
			errNoAdmin, address, conf.ClientPort, port)
	}
	return found, nil
}

// leads reports whether the server states that it is the leader.
func (a admin) leads(ctx context.Context) bool {
	var answer leaderAnswer
	return a.ask(ctx, http.MethodGet, "leader", nil, &answer) == nil && answer.Leads
}

// ask runs an admin command and decodes the response into the answer argument. If the response contains an error, ask returns that
// error.
func (a admin) ask(ctx context.Context, method, name string, arguments url.Values, answer any) error {
	path := "/commands/" + name
	unexpected := func(status int) error {
		return fmt.Errorf("unexpected response from %s%s (%d %s): this does not look like an admin server",
			a.port, path, status, http.StatusText(status))
	}
	body, err := a.send(ctx, method, path, arguments)
	var failed *adminport.Error
	missing := errors.Is(err, adminport.ErrWrongPrefix) || (errors.As(err, &failed) && failed.Status == http.StatusNotFound)
	if missing && a.port.HasPrefix() { // the path may be admin.commandURL; this request also stays below it
		failed = nil
		path = "/" + name
		body, err = a.send(ctx, method, path, arguments)
	}
	var common struct {
		Error *string
		Code  errcode.Code `json:"error_code"`
	}
	switch {
	case errors.As(err, &failed) && (rejected(failed) || failed.Status == http.StatusTooManyRequests):
		return fmt.Errorf("%s: %w: %s", a.port, errAdminRejects, failed.Text)
	case failed != nil:
		return unexpected(failed.Status)
	case err != nil:
		return err
	case json.Unmarshal(body, &common) != nil:
		return unexpected(http.StatusOK)
	case common.Error != nil:
		return common.Code.Mark(errors.New(*common.Error))
	}
	return json.Unmarshal(body, answer)
}

// callPath sends a request to a route other than the admin commands, and decodes the response into answer. path starts with a slash.
func (a admin) callPath(ctx context.Context, method, path string, parameters url.Values, answer any) error {
	body, err := a.send(ctx, method, path, parameters)
	var failed *adminport.Error
	switch {
	case errors.As(err, &failed) && rejected(failed):
		return fmt.Errorf("%s: %w: %s", a.port, errAdminRejects, failed.Text)
	case failed != nil && failed.Status == http.StatusNotFound && isHTML(failed):
		return fmt.Errorf("the server at %s does not support this request: it may be running ZooKeeper", a.port)
	case failed != nil && failed.Status == http.StatusNotFound:
		return notFound{failed.Code.Mark(errors.New(failed.Text))}
	case failed != nil:
		return failed.Code.Mark(errors.New(failed.Text))
	case err != nil:
		return err
	}
	return json.Unmarshal(body, answer)
}

// send returns the body of a successful response. An error response results in an *adminport.Error.
func (a admin) send(ctx context.Context, method, path string, query url.Values) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, adminTimeout)
	defer cancel()
	response, err := a.port.Do(ctx, method, path, query, nil)
	if errors.As(err, new(*adminport.Error)) || errors.Is(err, connect.ErrUnchanged) || errors.Is(err, adminport.ErrWrongPrefix) {
		return nil, err
	}
	if err != nil {
		return nil, fmt.Errorf("%w at %w", errNoAdmin, err) // err starts with the address
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxAdminResponse))
	if err != nil {
		return nil, fmt.Errorf("read the response from %s: %w", a.port, err)
	}
	return body, nil
}

// rejected reports whether an admin server denied access. An HTML error page does not count, because it comes from some other web
// server.
func rejected(e *adminport.Error) bool {
	return (e.Status == http.StatusUnauthorized || e.Status == http.StatusForbidden) && !isHTML(e)
}

func isHTML(e *adminport.Error) bool { return strings.HasPrefix(e.Text, "<") }
