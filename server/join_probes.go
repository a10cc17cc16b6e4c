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

// answerProbes lets the admin port say that this process lives and serves nobody, while it waits for its ensemble: a container that
// answers nothing would be killed. The admin server proper takes the port when there is a member.
func (s *Server) answerProbes(reason func() string) (stop func()) {
	c := s.config.Admin
	if !c.Enabled || c.Port == 0 || s.config.AdminTLS.Scheme() != "http" {
		return func() {}
	}
	l, err := net.Listen("tcp", net.JoinHostPort(c.Address, strconv.Itoa(c.Port)))
	if err != nil {
		return func() {} // a member does without this port, too, and says so
	}
	lives := map[string]bool{"/livez": true, "/" + strings.Trim(c.CommandURL, "/") + "/ruok": true}
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !lives[r.URL.Path] {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		text := "waits for its ensemble"
		if why := reason(); why != "" && !lives[r.URL.Path] {
			text += ": " + why
		}
		_, _ = io.WriteString(w, text+"\n")
	})
	h := &http.Server{Handler: admin.OnlyKnownNames(c, l.Addr().String(), l.Addr(), handler), ReadHeaderTimeout: 10 * time.Second}
	go func() { _ = h.Serve(l) }()
	return func() { _ = h.Close() }
}
