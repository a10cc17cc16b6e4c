package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"syscall"
	"time"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/config"
)

// addressLookupTimeout limits the lookup of a name that the server listens on. A name that does not resolve passes the check.
const addressLookupTimeout = 2 * time.Second

// warnOfMissingAddresses writes a warning for each listen address that this machine lacks. That is not an error, because scripts also
// check a member's files on other machines, or before a floating address has been assigned.
func warnOfMissingAddresses(c *config.Config, warnings io.Writer) {
	member := c.Ensemble.Distributed() || c.Joining()
	try := func(key, host string, port int) {
		if err := missingAddress(key, host, port); err != nil {
			fmt.Fprintln(warnings, "warning:", text.Printable(err.Error()))
		}
	}
	if c.ClientListen() != "" {
		try("clientPort", c.Client.Address, c.Client.Port)
	}
	if c.SecureListen() != "" {
		try("secureClientPort", c.Client.SecureAddress, c.Client.SecurePort)
	}
	own, _ := c.Join.OwnAddress() // validated when the configuration was read
	switch self, listed := c.Ensemble.Self(); {
	case !member || c.Ensemble.ListenOnAllIPs:
	case c.Joining() && own.Host != "":
		try("join.address", own.Host, own.QuorumPort)
	case listed && !c.Joining():
		try(fmt.Sprint("server.", self.ID), self.Addresses[0].Host, self.Addresses[0].QuorumPort)
	}
	if c.Admin.Enabled {
		try("admin.serverPort", c.Admin.Address, c.Admin.Port)
	}
	if c.Metrics.Enabled && c.MetricsPlain() {
		try("metricsProvider.httpPort", c.Metrics.Host, c.Metrics.Port)
	} else if c.Metrics.Enabled {
		try("metricsProvider.httpsPort", c.Metrics.Host, c.AdminTLS.MetricsPort)
	}
}

// missingAddress returns the error of a start if this machine lacks an address. It binds a UDP socket to any port, because a running
// server has the real one, and because the list of interfaces omits addresses that the kernel accepts, such as 127.0.0.2.
func missingAddress(key, host string, port int) error {
	ctx, cancel := context.WithTimeout(context.Background(), addressLookupTimeout)
	defer cancel()
	socket, err := new(net.ListenConfig).ListenPacket(ctx, "udp", net.JoinHostPort(host, "0"))
	if errors.Is(err, syscall.EADDRNOTAVAIL) {
		return config.ListenError(key, net.JoinHostPort(host, strconv.Itoa(port)), err)
	}
	if err == nil {
		_ = socket.Close()
	}
	return nil
}
