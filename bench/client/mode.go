package client

import (
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/server/srvr"
)

// Mode returns a server's mode as reported by the four-letter word srvr: "leader", "follower", "standalone", "observer" or "read-only".
func Mode(address string, timeout time.Duration) (string, error) {
	return new(Access).Mode(address, timeout)
}

// Mode is like the function [Mode], but uses TLS if that is configured.
func (a *Access) Mode(address string, timeout time.Duration) (string, error) {
	const answerMax = 64 << 10
	conn, err := net.DialTimeout("tcp", address, timeout)
	if err != nil {
		return "", fmt.Errorf("connect to %s: %w", address, err)
	}
	if conn, err = a.secure(conn, address, timeout); err != nil {
		return "", err
	}
	defer conn.Close()
	if err = conn.SetDeadline(time.Now().Add(timeout)); err == nil {
		_, err = io.WriteString(conn, "srvr")
	}
	var answer []byte
	if err == nil {
		answer, err = io.ReadAll(io.LimitReader(conn, answerMax))
	}
	if err != nil {
		return "", fmt.Errorf("query the mode of %s: %w", address, err)
	}
	if mode := srvr.Parse(string(answer)).Mode; mode != "" {
		return mode, nil
	}
	first, _, _ := strings.Cut(string(answer), "\n")
	return "", fmt.Errorf("%s did not report its mode; its response starts with %q", address, first)
}
