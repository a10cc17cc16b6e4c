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

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/connect"
)

const (
	// DefaultAdmin is the default address of the admin server.
	DefaultAdmin     = "127.0.0.1:" + defaultAdminPort
	defaultAdminPort = "8080"

	adminTimeout      = 30 * time.Second // a leadership transfer can take a while
	adminProbeTimeout = 3 * time.Second  // per server, when several candidates are probed
	maxAdminResponse  = 1 << 20
)

// errNoAdmin indicates that the server's admin server was not found at the expected address.
var errNoAdmin = errors.New("cannot find this server's admin server")

// errAdminRejects indicates that the admin server was found but rejected the caller.
var errAdminRejects = errors.New("request rejected")

// admin is a client for one admin server.
type admin struct {
	base string
	http *http.Client
}

// http returns the HTTP client for admin requests.
func (env *Env) http() *http.Client {
	if env.HTTP == nil {
		return connect.NewHTTP(nil, func() []client.Auth { return nil })
	}
	return env.HTTP
}

// findAdmin returns the admin server that --admin specifies. Without that flag, it probes the default admin port on the hosts of the
// session's servers. If leads is true, the probe accepts only the leader.
func (env *Env) findAdmin(ctx context.Context, leads bool) (admin, error) {
	if env.Admin != "" {
		base, err := adminURL(env.Admin)
		return admin{base, env.http()}, err
	}
	servers, _, err := client.ParseServers(env.Servers)
	if err != nil {
		return admin{}, err
	}
	var failed []error
	for _, server := range servers {
		found, err := env.adminOf(ctx, server)
		if err == nil && leads {
			err = found.checkLeader(ctx)
		}
		if err == nil {
			return found, nil
		}
		if !slices.ContainsFunc(failed, func(other error) bool { return other.Error() == err.Error() }) { // several servers may share a host
			failed = append(failed, err)
		}
	}
	return admin{}, errors.Join(failed...)
}

// adminOf finds the admin server that belongs to the given client address. If a host runs several servers, the admin port may belong to
// a different one.
func (env *Env) adminOf(ctx context.Context, server string) (admin, error) {
	host, port, err := net.SplitHostPort(server)
	if err != nil {
		return admin{}, err
	}
	address := net.JoinHostPort(host, cmp.Or(env.adminPort, defaultAdminPort))
	found := admin{"http://" + address + "/commands", env.http()}
	var conf struct {
		ClientPort int `json:"client_port"`
	}
	probeCtx, cancel := context.WithTimeout(ctx, adminProbeTimeout)
	defer cancel()
	if err := found.ask(probeCtx, http.MethodGet, "configuration", nil, &conf); err != nil {
		return admin{}, err
	}
	if strconv.Itoa(conf.ClientPort) != port && env.Secure {
		return admin{}, fmt.Errorf("%w at %s: the one there reports client port %d, and cannot confirm that TLS port %s is its own",
			errNoAdmin, address, conf.ClientPort, port)
	}
	if strconv.Itoa(conf.ClientPort) != port {
		return admin{}, fmt.Errorf("%w at %s: the one there belongs to another server, with client port %d instead of %s",
			errNoAdmin, address, conf.ClientPort, port)
	}
	return found, nil
}

func (a admin) checkLeader(ctx context.Context) error {
	var answer leaderAnswer
	if err := a.ask(ctx, http.MethodGet, "leader", nil, &answer); err != nil {
		return err
	}
	if !answer.Leads {
		return fmt.Errorf("the server at %s is not the leader; the leader is server %d at %s", a.base, answer.ID, answer.Host)
	}
	return nil
}

// ask runs an admin command and decodes the response into answer. If the response contains an error, ask returns it.
func (a admin) ask(ctx context.Context, method, name string, arguments url.Values, answer any) error {
	ctx, cancel := context.WithTimeout(ctx, adminTimeout)
	defer cancel()
	target := a.base + "/" + name
	if len(arguments) > 0 {
		target += "?" + arguments.Encode()
	}
	request, err := http.NewRequestWithContext(ctx, method, target, nil)
	if err != nil {
		return err
	}
	response, err := a.http.Do(request)
	if err != nil {
		var inner *url.Error // its message would repeat the address
		if errors.As(err, &inner) {
			err = inner.Err
		}
		return fmt.Errorf("%w at %s: %w", errNoAdmin, a.base, err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxAdminResponse))
	if err != nil {
		return fmt.Errorf("read the response from %s: %w", target, err)
	}
	var common struct{ Error *string }
	err = json.Unmarshal(body, &common)
	if rejected := response.StatusCode == http.StatusUnauthorized || response.StatusCode == http.StatusForbidden ||
		response.StatusCode == http.StatusTooManyRequests; rejected && err == nil && common.Error != nil {
		return fmt.Errorf("%s: %w: %s", a.base, errAdminRejects, *common.Error)
	}
	if err != nil || response.StatusCode != http.StatusOK {
		return fmt.Errorf("unexpected response from %s (%s): this does not look like an admin server", target, response.Status)
	}
	if common.Error != nil {
		return errors.New(*common.Error)
	}
	return json.Unmarshal(body, answer)
}

// adminURL expands [https://]host:port[/path] to the base URL of the admin commands. The path is the server's admin.commandURL.
func adminURL(text string) (string, error) {
	scheme, rest := "http://", strings.TrimPrefix(text, "http://")
	if secure, ok := strings.CutPrefix(text, "https://"); ok {
		scheme, rest = "https://", secure
	}
	address, path, _ := strings.Cut(rest, "/")
	if _, _, err := net.SplitHostPort(address); err != nil {
		return "", fmt.Errorf("invalid --admin %q: expected host:port, for example %s", config.HideSecrets(text), DefaultAdmin)
	}
	if path = strings.Trim(path, "/"); path == "" {
		path = "commands"
	}
	return scheme + address + "/" + path, nil
}
