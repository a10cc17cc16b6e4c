package status

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/actors/security/dns"
	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/messages/srvr"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// fourLetterTimeout is how long a server may take to reply to a four-letter word.
const fourLetterTimeout = 2 * time.Second

// reportUnreachable handles the case that no member accepts the request. It prints the addresses that were tried, which servers
// respond on their client ports, and what to do next.
func (c *command) reportUnreachable(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return operate.Interrupted
	}
	out := c.cmd.ErrOrStderr()
	if adminport.Denied(err) {
		login := " --auth digest:USER"
		if strings.Contains(c.target, " --auth ") { // the command prompts for the password again
			login = ""
		}
		fmt.Fprintf(out, "unknown: %s\n  next: troupe status%s%s\n", text.Printable(err.Error()), text.Printable(c.target), login)
		return exitDown
	}
	if errors.As(err, new(*client.SASLError)) {
		_, _ = fmt.Fprintf(out, "unknown: %s\n  next: check the user name and password, or omit them to see the health summary\n",
			text.Printable(err.Error()))
		return exitDown
	}
	_, _ = fmt.Fprintln(out, "unknown: no member reports its status")
	var none *adminport.NotFoundError
	if errors.As(err, &none) {
		err = none.Tried
	}
	for line := range strings.Lines(err.Error()) {
		fmt.Fprintf(out, "  %s\n", text.Printable(strings.TrimRight(line, "\n")))
	}
	if errors.Is(err, client.ErrHTTP) { // the error has the remedy
		return exitDown
	}
	if advice := c.secureAdvice(ctx, err); advice != "" {
		_, _ = fmt.Fprint(out, advice)
		return exitDown
	}
	running := false
	if c.Admin == "" || c.cmd.Flags().Changed("server") { // with only --admin given, the default client port may belong to an unrelated server
		for _, line := range c.probeClientPorts(ctx) {
			running = running || line.running
			if line.running || c.Admin != "" { // without --admin, the client port's error is already listed
				fmt.Fprintf(out, "  %s\n", text.Printable(line.text))
			}
		}
	}
	if errors.Is(err, client.ErrUnfit) {
		_, _ = fmt.Fprint(out, "A server is running, but it does not match the TLS or SASL settings of this command\n"+
			"  next: troupe help security\n")
		return exitDown
	}
	if running || errors.Is(err, errcode.NotJoined) || errors.Is(err, errcode.HTTPSOnly) {
		_, _ = fmt.Fprintf(out, "Servers are running. Run the command on one of their machines, where the admin port is open on loopback, or "+
			"specify the admin address\n"+
			"  next: troupe status --admin HOST:PORT%s     # admin.serverAddress and admin.serverPort in zoo.cfg\n",
			text.Printable(c.access()))
		return exitDown
	}
	if c.port.AnyEnsemble {
		_, _ = fmt.Fprint(out, "Only one member was tried. Name all members; for an ensemble from troupe init, load its file admin/env\n"+
			"  next: troupe status --server 127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183     # for troupe ensemble with its default ports\n")
	}
	_, _ = fmt.Fprint(out, "Check on the servers' machines whether they are running\n"+
		"  next: systemctl status troupe             # to start it: systemctl start troupe, or the key r in troupe ensemble\n")
	return exitDown
}

// access returns the flags that provide the caller's TLS settings and credentials for another address.
func (c *command) access() string {
	flags := operate.Login(c.cmd)
	if name := c.cmd.Flags().Lookup("context"); name.Changed {
		flags = " --context " + name.Value.String() + flags
	}
	return flags
}

// probeResult is the result of probing a server's client port.
type probeResult struct {
	running bool
	text    string
	mode    string // as reported by srvr; empty if the server is not serving
}

// probeClientPorts sends srvr, a four-letter word that every server accepts, to each server.
func (c *command) probeClientPorts(ctx context.Context) []probeResult {
	servers, _, err := client.ParseServers(c.Servers)
	if err != nil {
		return nil
	}
	list := make([]probeResult, len(servers))
	var all sync.WaitGroup
	for i, server := range servers {
		all.Go(func() { list[i] = probeClientPort(ctx, server) })
	}
	all.Wait()
	return list
}

func probeClientPort(ctx context.Context, server string) probeResult {
	ctx, cancel := dns.WithTimeout(ctx, fourLetterTimeout)
	defer cancel()
	text, err := client.FourLetterWord(ctx, server, "srvr")
	if err != nil {
		return probeResult{text: fmt.Sprintf("%s (client port): %v", server, err)}
	}
	if mode := srvr.Parse(text).Mode; mode != "" {
		return probeResult{true, fmt.Sprintf("%s (client port): serving as %s", server, mode), mode}
	}
	if !strings.Contains(text, "not currently serving") {
		return probeResult{running: true, text: server + " (client port): running, but it does not answer a plaintext srvr: it may require " +
			"TLS, or this machine may be at its connection limit (maxClientCnxns)"}
	}
	return probeResult{running: true, text: server + " (client port): running but not serving; there may be no quorum"}
}
