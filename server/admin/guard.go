package admin

import (
	"net/http"
	"strings"
)

// A port without a login trusts callers because of where they are: on this machine, or in this network. However, a browser in such a
// place runs pages from anywhere and could give outsiders access. Two rules prevent that, of which package access has the first:
//
//   - To read a response, a page must have the same origin as the server. A malicious page can achieve this by making its own host name
//     resolve to 127.0.0.1 after it has loaded (DNS rebinding). Only the Host header reveals this attack, so a loopback port accepts
//     only loopback names and configured names in that header. On other ports, the console and the local owner's rights need a safe name.
//   - A page can change the server's state without reading the response. State-changing requests from a page of another origin are
//     therefore refused, on all addresses.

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
