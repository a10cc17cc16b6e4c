package server

import (
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/server/admin"
)

// serveJoinProbes reports on the admin port that this process is alive but not ready while it waits for its ensemble. Otherwise a
// container would be killed by its liveness probe. The real admin server takes over the port once the server is a member.
func (s *Server) serveJoinProbes(reason func() string) (stop func()) {
	c := s.config.Admin
	if !c.Enabled || c.Port == 0 || s.config.AdminTLS.Scheme() != "http" {
		return func() {}
	}
	l, err := net.Listen("tcp", net.JoinHostPort(c.Address, strconv.Itoa(c.Port)))
	if err != nil {
		return func() {} // not fatal: a member also runs without this port, and only logs a warning
	}
	lives := map[string]bool{"/livez": true, "/" + strings.Trim(c.CommandURL, "/") + "/ruok": true}
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !lives[r.URL.Path] {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		text := "waiting to join an ensemble" // troupe status matches the prefix "wait"
		if why := reason(); why != "" && !lives[r.URL.Path] {
			text += ": " + why
		}
		_, _ = io.WriteString(w, text+"\n")
	})
	h := &http.Server{Handler: admin.OnlyKnownNames(c, l.Addr().String(), l.Addr(), handler), ReadHeaderTimeout: 10 * time.Second}
	go func() { _ = h.Serve(l) }()
	return func() { _ = h.Close() }
}
