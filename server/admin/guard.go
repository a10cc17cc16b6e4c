package admin

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/server/config"
)

// A loopback port has no password, so only users with an account on the machine can use it. A local browser could give outsiders
// access, because it runs pages from anywhere. Two rules prevent that:
//
//   - To read a response, a page must have the server's origin. It can achieve this with a host name of its own that later resolves to
//     127.0.0.1 (DNS rebinding), which only the Host header reveals. A loopback port therefore accepts only loopback names and
//     configured names.
//   - A request can change something without reading the response. Such requests are therefore refused, on all addresses, if they come
//     from a page of another origin.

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

// onlySafeNames protects routes that are open to everyone on a network against DNS rebinding, in which a malicious page directs a
// browser to the port under the page's own host name and so becomes same-origin. The Host must be an IP address, the machine's name or
// a configured name. The check is unnecessary if a login is required, because such a page has no credentials.
func onlySafeNames(c config.Admin, machine string, next http.HandlerFunc) http.HandlerFunc {
	short, _, _ := strings.Cut(machine, ".")
	known := append([]string{machine, short}, c.AllowedHosts...)
	return func(w http.ResponseWriter, r *http.Request) {
		name := hostName(r.Host)
		if _, err := netip.ParseAddr(name); err == nil || name == "" || config.IsLoopback(name) || isKnown(name, known) {
			next(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusMisdirectedRequest)
		_ = json.NewEncoder(w).Encode(map[string]string{"error": fmt.Sprintf("the console does not accept the host name %q (protection against "+
			"DNS rebinding). Use the server's IP address, add the name to admin.allowedHosts, or set admin.auth=true", name)})
	}
}

// hostName normalizes a Host header for comparison and removes its port. An HTTP/1.0 client may omit the header.
func hostName(host string) string {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	host = strings.TrimSuffix(strings.TrimPrefix(host, "["), "]")
	return strings.ToLower(strings.TrimSuffix(host, "."))
}

// sameOrigin reports whether a state-changing request may proceed. It rejects the request if it may come from a page of another origin.
func sameOrigin(w http.ResponseWriter, r *http.Request) bool {
	if !isCrossOrigin(r) && !hidesOrigin(r) {
		return true
	}
	http.Error(w, "cross-origin requests cannot run this operation; use curl or the server's own command list page",
		http.StatusForbidden)
	return false
}

// sameOriginOnly rejects cross-origin requests. Their pages could not read the response, but could hold it open.
func sameOriginOnly(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if isCrossOrigin(r) {
			http.Error(w, "cross-origin requests cannot read this resource", http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// isCrossOrigin reports whether the browser marks the request as coming from a page of another origin.
func isCrossOrigin(r *http.Request) bool {
	asked := *r
	asked.Method = http.MethodPost // the library allows every GET, but some GET routes here change state
	return new(http.CrossOriginProtection).Check(&asked) != nil
}

// hidesOrigin reports whether a browser sent the request without identifying this server as the page's origin. Without TLS and outside
// loopback, a GET such as an image load carries no origin information except, possibly, Referer.
func hidesOrigin(r *http.Request) bool {
	h := r.Header
	if h.Get("Sec-Fetch-Site") != "" || h.Get("Origin") != "" || !strings.HasPrefix(h.Get("User-Agent"), "Mozilla/") {
		return false
	}
	_, page, _ := strings.Cut(h.Get("Referer"), "://")
	host, _, _ := strings.Cut(page, "/")
	return host != r.Host
}
