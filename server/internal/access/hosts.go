package access

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/config"
)

// OnlyKnownNames restricts a loopback port to requests whose Host is a loopback name or a configured name. A port on any other address
// accepts every name.
func OnlyKnownNames(c config.Admin, address string, listener net.Addr, next http.Handler) http.Handler {
	if tcp, ok := listener.(*net.TCPAddr); !ok || !tcp.IP.IsLoopback() {
		return next
	}
	known := append([]string{address}, c.AllowedHosts...)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if name := hostName(r.Host); name != "" && !config.IsLoopback(name) && !isKnown(name, known) {
			http.Error(w, fmt.Sprintf("this loopback port accepts the host name localhost, but not %q (protection against DNS rebinding). If the "+
				"name is correct, add it to admin.allowedHosts", name),
				http.StatusMisdirectedRequest)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func isKnown(name string, known []string) bool {
	return slices.Contains(known, "*") || slices.ContainsFunc(known, func(k string) bool { return hostName(k) == name })
}

// SafeHosts returns a function that reports whether a Host header is a name that a malicious page cannot control.
func SafeHosts(c config.Admin, machine string) func(host string) bool {
	short, _, _ := strings.Cut(machine, ".")
	known := append([]string{machine, short, c.Address}, c.AllowedHosts...)
	return func(host string) bool {
		name := hostName(host)
		_, err := netip.ParseAddr(name)
		return err == nil || name == "" || config.IsLoopback(name) || isKnown(name, known)
	}
}

// OnlySafeNames protects routes that need no login against DNS rebinding on non-loopback ports. In that attack, a malicious page makes
// its own host name resolve to this server, so the browser treats the page as same-origin. The Host header must therefore be an IP
// address, the machine's name or a configured name. The check is unnecessary if a login is required, because the malicious page has no
// credentials.
func OnlySafeNames(c config.Admin, machine string, next http.HandlerFunc) http.HandlerFunc {
	safe := SafeHosts(c, machine)
	return func(w http.ResponseWriter, r *http.Request) {
		if safe(r.Host) || AtClientPort(r) { // browsers cannot reach the client port
			next(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusMisdirectedRequest)
		_ = json.NewEncoder(w).Encode(map[string]string{"error": fmt.Sprintf("the console does not accept the host name %q (protection against "+
			"DNS rebinding). Use the server's IP address, add the name to admin.allowedHosts, or set admin.auth=true", hostName(r.Host))})
	}
}

// hostName normalizes a Host header for comparison and removes its port. An HTTP/1.0 client may omit the header.
func hostName(host string) string {
	host = strings.TrimSuffix(strings.TrimPrefix(text.Host(host), "["), "]")
	return strings.ToLower(strings.TrimSuffix(host, "."))
}
