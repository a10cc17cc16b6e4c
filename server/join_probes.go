package server

import (
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/server/admin"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// serveEarlyProbes reports on the admin port that this process is alive but not ready while it waits for its ensemble or reads
// ZooKeeper's data. Otherwise a container would be killed by its liveness probe. The real admin server takes over the port afterward.
func (s *Server) serveEarlyProbes(state string, reason func() string) (stop func()) {
	c := s.config.Admin
	if !c.Enabled || c.Port == 0 {
		return func() {}
	}
	l, err := net.Listen("tcp", net.JoinHostPort(c.Address, strconv.Itoa(c.Port)))
	if err != nil {
		return func() {} // not fatal: a member also runs without this port, and only logs a warning
	}
	lives := map[string]bool{"/livez": true, "/" + strings.Trim(c.CommandURL, "/") + "/ruok": true}
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !lives[r.URL.Path] {
			errcode.NotJoined.SetHeader(w)
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		text := state
		if why := reason(); why != "" && !lives[r.URL.Path] {
			text += ": " + why
		}
		_, _ = io.WriteString(w, text+"\n")
	})
	h := &http.Server{
		Handler: access.OnlyKnownNames(c, l.Addr().String(), l.Addr(), handler), ReadTimeout: 10 * time.Second, WriteTimeout: 20 * time.Second,
	}
	accepted, err := admin.SecureLikeAdminPort(s.config, h, l)
	if err != nil {
		s.log.Warn().Err(err).Msg("cannot load the certificate of the admin port; probes get no response")
		return func() { _ = l.Close() }
	}
	go func() { _ = h.Serve(accepted) }()
	return func() { _, _ = h.Close(), l.Close() } // h does not know the listener until Serve has started
}
