package status

import (
	"context"
	"errors"
	"net"
	"net/http/httptrace"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/actors/security/dns"
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// viewTimeout bounds the query to each server in --server. The server itself waits up to 2.5 s for the other members.
const viewTimeout = 4 * time.Second

// fetch gets a report from any member and compares it with the view of each server in --server, because both sides of a split ensemble
// may look healthy. In a partition, the report of the best-informed server is used.
func (c *command) fetch(ctx context.Context) (*status.Report, error) {
	var views []status.View
	var both sync.WaitGroup
	both.Go(func() { views = c.views(ctx) })
	traced, connected := traceConnections(ctx)
	r, err := report(traced, c.port)
	both.Wait()
	if servers, _, _ := client.ParseServers(c.port.Servers); len(servers) == 1 && c.port.Admin == "" && !c.port.AnyEnsemble {
		views = []status.View{{Server: servers[0], Unreachable: !connected(servers[0])}} // the report may have come from the admin port
	}
	for _, v := range views {
		if c.port.Admin == "" && v.Report != nil && (err != nil || v.Report.BetterInformed(r)) {
			r, err = v.Report, nil
		}
	}
	if err != nil {
		return waiting(err)
	}
	r.Reconcile(views)
	return r, nil
}

// views queries each server in --server if the flag lists more than one.
func (c *command) views(ctx context.Context) []status.View {
	servers, _, err := client.ParseServers(c.port.Servers)
	if err != nil || len(servers) < 2 {
		return nil
	}
	ctx, cancel := dns.WithTimeout(ctx, viewTimeout)
	defer cancel()
	views, addresses := make([]status.View, len(servers)), make([][]string, len(servers))
	connected := make([]func(string) bool, len(servers))
	var all sync.WaitGroup
	for i, server := range servers {
		views[i].Server = server
		var traced context.Context
		traced, connected[i] = traceConnections(ctx)
		all.Go(func() { views[i].Report = c.reportOf(traced, server) })
		if !c.UsesTLS() || c.Admin != "" { // a TLS port would log the plaintext probe as a failed handshake
			all.Go(func() { views[i].Mode = status.State(probeClientPort(traced, server).mode) })
		}
		all.Go(func() { addresses[i] = resolve(ctx, server) })
	}
	all.Wait()
	var distinct []status.View
	var seen []string
	for i, v := range views { // one server listed under two names must not count as two leaders
		v.Unreachable = !connected[i](v.Server)
		if v.Mode == "" && v.Report != nil {
			v.Mode = ownMode(v.Report)
		}
		if !slices.ContainsFunc(addresses[i], func(a string) bool { return slices.Contains(seen, a) }) {
			distinct = append(distinct, v)
		}
		seen = append(seen, addresses[i]...)
	}
	return distinct
}

// traceConnections returns a context for the requests to one host, and a function that reports whether any has connected to the port of
// an address. A separate probe would not do, because a TLS port logs it as a failed handshake.
func traceConnections(ctx context.Context) (traced context.Context, connected func(address string) bool) {
	var ports sync.Map
	portOf := func(address string) string {
		_, port, _ := net.SplitHostPort(address)
		return port
	}
	traced = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn: func(info httptrace.GotConnInfo) { ports.Store(portOf(info.Conn.RemoteAddr().String()), nil) }, // it may be reused
		ConnectDone: func(_, address string, err error) {
			if err == nil {
				ports.Store(portOf(address), nil)
			}
		},
	})
	return traced, func(address string) bool {
		_, ok := ports.Load(portOf(address))
		return ok
	}
}

// ownMode returns the state of the server that produced a report, or "" if that server is not serving.
func ownMode(r *status.Report) status.State {
	for _, m := range r.Members {
		if m.ID == r.Asked && m.State != status.Looking && m.State != status.Unknown && r.Verdict != status.Down {
			return m.State
		}
	}
	return ""
}

// resolve returns the IP addresses of a server, each with its port.
func resolve(ctx context.Context, server string) (addresses []string) {
	host, port, _ := net.SplitHostPort(server)
	ips, _ := net.DefaultResolver.LookupIPAddr(ctx, host) // a server that cannot be resolved does not respond either
	for _, ip := range ips {
		addresses = append(addresses, net.JoinHostPort(ip.String(), port))
	}
	return addresses
}

// reportOf returns the report of one server, or nil. With --admin, the server is assumed to use the same admin port number.
func (c *command) reportOf(ctx context.Context, server string) *status.Report {
	one := c.port
	one.Servers, one.AnyEnsemble = server, false
	host, clientPort, _ := net.SplitHostPort(server)
	if one.Admin != "" {
		scheme, address, found := strings.Cut(one.Admin, "://")
		if !found {
			scheme, address = "http", one.Admin
		}
		address, _, _ = strings.Cut(address, "/")
		_, port, _ := net.SplitHostPort(address)
		one.Admin = scheme + "://" + net.JoinHostPort(host, port)
	}
	r, err := report(ctx, one)
	// Another ensemble on the same host may own that admin port. Without --admin, adminport.Find has ruled that out.
	if err != nil || one.Admin != "" && !slices.ContainsFunc(r.Members, func(m status.Member) bool {
		return m.Facts != nil && (strings.HasSuffix(m.Facts.ClientAddress, ":"+clientPort) ||
			strings.HasSuffix(m.Facts.SecureClientAddress, ":"+clientPort))
	}) {
		return nil
	}
	return r
}

// waiting turns the response of a server that has not found its ensemble yet into a report. It returns any other error unchanged.
func waiting(err error) (*status.Report, error) {
	var response *adminport.Error
	if !errors.As(err, &response) || response.Code != errcode.NotJoined {
		return nil, err
	}
	text := "the server is not a member of an ensemble yet: " + response.Text
	return &status.Report{
		Verdict: status.Down, Summary: text, Time: time.Now().UTC(), Members: []status.Member{},
		Findings: []status.Finding{{Code: status.AwaitsBootstrap, Severity: status.Down, Text: text, Next: "troupe status --watch"}},
	}, nil
}
