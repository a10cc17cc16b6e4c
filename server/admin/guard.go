package admin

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
	"github.com/troupekeeper/troupe/server/internal/access"
)

// A port without a login trusts callers because of where they are: on this machine, or in this network. However, a browser in such a
// place runs pages from anywhere and could give outsiders access. Two rules prevent that:
//
//   - To read a response, a page must have the same origin as the server. A malicious page can achieve this by making its own host name
//     resolve to 127.0.0.1 after it has loaded (DNS rebinding). Only the Host header reveals this attack, so a loopback port accepts
//     only loopback names and configured names in that header. On other ports, the console and the local owner's rights need a safe name.
//   - A page can change the server's state without reading the response. State-changing requests from a page of another origin are
//     therefore refused, on all addresses.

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

// safeHosts returns a function that reports whether a Host header is a name that a malicious page cannot control.
func safeHosts(c config.Admin, machine string) func(host string) bool {
	short, _, _ := strings.Cut(machine, ".")
	known := append([]string{machine, short, c.Address}, c.AllowedHosts...)
	return func(host string) bool {
		name := hostName(host)
		_, err := netip.ParseAddr(name)
		return err == nil || name == "" || config.IsLoopback(name) || isKnown(name, known)
	}
}

// onlySafeNames protects routes that need no login against DNS rebinding on non-loopback ports. In that attack, a malicious page makes
// its own host name resolve to this server, so the browser treats the page as same-origin. The Host header must therefore be an IP
// address, the machine's name or a configured name. The check is unnecessary if a login is required, because the malicious page has no
// credentials.
func onlySafeNames(c config.Admin, machine string, next http.HandlerFunc) http.HandlerFunc {
	safe := safeHosts(c, machine)
	return func(w http.ResponseWriter, r *http.Request) {
		if safe(r.Host) || access.AtClientPort(r) { // browsers cannot reach the client port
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

// proxyHint explains why a page of this server can appear to have another origin.
const proxyHint = ". A proxy must pass on the browser's Host header, including its port"

// sameOrigin reports whether a state-changing request may proceed. It rejects the request if it may come from a page of another origin.
func sameOrigin(w http.ResponseWriter, r *http.Request) bool {
	if !isCrossOrigin(r) && !hidesOrigin(r) {
		return true
	}
	http.Error(w, "cross-origin requests cannot run this operation; use curl or the server's own command list page"+proxyHint,
		http.StatusForbidden)
	return false
}

// sameOriginOnly rejects cross-origin requests. A page of another origin cannot read the response, but it could keep the response
// stream open.
func sameOriginOnly(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if isCrossOrigin(r) {
			http.Error(w, "cross-origin requests cannot read this resource"+proxyHint, http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// isCrossOrigin reports whether the browser marks the request as coming from a page of another origin.
func isCrossOrigin(r *http.Request) bool {
	asked := *r
	asked.Method = http.MethodPost // net/http allows every GET, but some of our GET routes change state
	return new(http.CrossOriginProtection).Check(&asked) != nil
}

// hidesOrigin reports whether a browser sent the request without showing that the page came from this server. Over plain HTTP to a
// non-loopback address, a GET such as an image load has no Origin or Sec-Fetch-Site header, so only Referer, if present, identifies the
// page.
func hidesOrigin(r *http.Request) bool {
	h := r.Header
	if h.Get("Sec-Fetch-Site") != "" || h.Get("Origin") != "" || !strings.HasPrefix(h.Get("User-Agent"), "Mozilla/") {
		return false
	}
	_, page, _ := strings.Cut(h.Get("Referer"), "://")
	host, _, _ := strings.Cut(page, "/")
	return host != r.Host
}
