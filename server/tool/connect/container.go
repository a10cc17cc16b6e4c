package connect

import (
	"cmp"
	"net"
	"os"
	"strconv"

	"github.com/troupekeeper/troupe/server/config"
)

// useContainerServer makes the server in this container of Troupe's image the default, so that a health check needs no address. The
// server reads the same variables and files.
func (r *resolver) useContainerServer() error {
	flag := r.set.Lookup(cmp.Or(r.own[server], server))
	if flag == nil || flag.Changed || r.Named || r.getenv()("TROUPE_DEFAULTS") == "" {
		return nil
	}
	c, _, _ := config.Load(os.Getenv("TROUPE_CONFIG"), os.Environ(), map[string]string{"stages": ""}) // the server reports errors
	if c == nil {
		return nil
	}
	host, port := c.Client.Address, c.Client.Port
	if c.Client.SecurePort > 0 && (port <= 0 || r.c.TLS != nil) {
		host, port = c.Client.SecureAddress, c.Client.SecurePort
	}
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}
	return flag.Value.Set(net.JoinHostPort(host, strconv.Itoa(port)))
}
