package status

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/revocation"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/limited"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config/properties"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// serviceConfig is the configuration file of the packaged service. Tests replace it.
var serviceConfig = "/etc/troupe/zoo.cfg"

// memberPorts matches the end of join.address.
var memberPorts = regexp.MustCompile(`(:\d+:\d+)?$`)

// secureAdvice returns how to connect if err or this machine's service shows that a server is running and requires TLS, and otherwise "".
func (c *command) secureAdvice(ctx context.Context, err error) string {
	if errors.Is(err, revocation.ErrRevoked) {
		return "A server is running, but its certificate is revoked. Install the renewed member.pem on its host\n" +
			"  next: troupe help tls     # troupe cert renew issues the file\n"
	}
	if c.UsesTLS() {
		return ""
	}
	flags, running := "", errors.Is(err, client.ErrCertificate)
	if c.port.AnyEnsemble && c.Admin == "" { // the user has named no server
		flags = serviceFlags(ctx)
		running = running || flags != "" || listensOnSecurePort()
	}
	if !running {
		return ""
	}
	return fmt.Sprintf("A server is running, and it requires TLS. For an ensemble from troupe init, load its file admin/env, or specify the "+
		"server\n  next: troupe status %s     # for the details, add --sasl-user USER\n",
		cmp.Or(text.Printable(flags), "--server HOST:2281 --tls-trust-store member-ca.pem"))
}

// serviceFlags returns the flags that select a TLS port of this machine's service, or "" if none accepts a connection. It only parses the
// configuration, because the user may not be allowed to read the secrets that it names.
func serviceFlags(ctx context.Context) string {
	s, _ := limited.ReadText(serviceConfig, limited.Text) // most machines have no such file
	entries, _ := properties.Parse(s)
	keys := map[string]string{}
	for _, e := range entries {
		keys[e.Key] = e.Value
	}
	if keys["secureClientPort"] == "" {
		return ""
	}
	host := cmp.Or(memberPorts.ReplaceAllString(keys["join.address"], ""), keys["secureClientPortAddress"], "localhost")
	dialer := net.Dialer{Timeout: fourLetterTimeout}
	address := net.JoinHostPort(strings.Trim(host, "[]"), keys["secureClientPort"])
	flag := "--server " + text.ShellWord(address)
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil && keys["admin.forceHttps"] == "true" { // a member that waits for its ensemble opens only the admin port
		if own := cmp.Or(keys["admin.serverAddress"], "127.0.0.1"); !net.ParseIP(strings.Trim(own, "[]")).IsUnspecified() {
			host = own
		}
		address = net.JoinHostPort(strings.Trim(host, "[]"), cmp.Or(keys["admin.serverPort"], adminport.DefaultPort))
		flag = "--admin " + text.ShellWord("https://"+address)
		conn, err = dialer.DialContext(ctx, "tcp", address)
	}
	if err != nil {
		return ""
	}
	_ = conn.Close() // nothing was sent
	trust := cmp.Or(keys["ssl.quorum.trustStore.location"], keys["ssl.trustStore.location"], "CA.pem")
	if !filepath.IsAbs(trust) {
		trust = filepath.Join(filepath.Dir(serviceConfig), trust)
	}
	return flag + " --tls-trust-store " + text.ShellWord(trust)
}

// secureListener matches a socket in Linux's table that listens on port 2281, the default of troupe init.
var secureListener = regexp.MustCompile(`:08E9 0+:0000 0A `)

// listensOnSecurePort reports whether this machine is known to have such a socket. A member may listen on one address only, so that
// localhost does not reach it.
func listensOnSecurePort() bool {
	v4, _ := os.ReadFile("/proc/net/tcp") // other systems lack these files
	v6, _ := os.ReadFile("/proc/net/tcp6")
	return secureListener.Match(v4) || secureListener.Match(v6)
}
