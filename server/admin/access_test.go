package admin

import (
	"bytes"
	"net"
	"strings"
	"testing"

	"github.com/rs/zerolog"
)

// remoteListener is a listener with a non-loopback address.
type remoteListener struct{ net.Listener }

func (remoteListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(10, 0, 0, 1), Port: 8080} }

// TestOpenPortsAreNamed checks the startup warning about ports that unauthenticated clients can reach over the network.
func TestOpenPortsAreNamed(t *testing.T) {
	var log bytes.Buffer
	env := idleEnvironment(t)
	a := &Server{env: env, log: zerolog.New(&log)}
	a.warnOpen(&httpPort{listener: remoteListener{}}, "admin.serverAddress", a.anonymousAccess())
	for _, part := range []string{"10.0.0.1:8080", "sessions", "admin.auth=true", "admin.serverAddress=127.0.0.1"} {
		if !strings.Contains(log.String(), part) {
			t.Errorf("no %s in %s", part, &log)
		}
	}
	log.Reset()
	env.Config.AdminAccess.Required = true
	a.warnOpen(&httpPort{listener: remoteListener{}}, "admin.serverAddress", "x")
	if strings.Contains(log.String(), "can x") || !strings.Contains(log.String(), "unencrypted") {
		t.Errorf("of a port that asks for passwords without TLS: %s", &log)
	}
	log.Reset()
	a.warnOpen(&httpPort{listener: remoteListener{}, secure: &portTLS{force: true}}, "admin.serverAddress", "x")
	if log.Len() > 0 {
		t.Errorf("a closed port is called open: %s", &log)
	}
}
