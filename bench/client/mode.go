package client

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages/srvr"
)

// Mode is like the function [Mode], but uses TLS if that is configured.
func (a *Access) Mode(address string, timeout time.Duration) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	answer, err := a.Srvr(ctx, address)
	if err != nil {
		return "", fmt.Errorf("query the mode of %s: %w", address, err)
	}
	if mode := srvr.Parse(answer).Mode; mode != "" {
		return mode, nil
	}
	first, _, _ := strings.Cut(answer, "\n")
	return "", fmt.Errorf("%s did not report its mode; its response starts with %q", address, first)
}

// Srvr returns a server's response to the four-letter word srvr. After an error, it returns the part that has arrived.
func (a *Access) Srvr(ctx context.Context, address string) (string, error) {
	const maxBytes, handshakeTimeout = 64 << 10, time.Minute
	raw, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return "", err
	}
	defer raw.Close()
	defer context.AfterFunc(ctx, func() { _ = raw.Close() })()
	conn, err := a.secure(raw, address, handshakeTimeout)
	if err == nil {
		_, err = io.WriteString(conn, "srvr")
	}
	var response []byte
	if err == nil {
		response, err = io.ReadAll(io.LimitReader(conn, maxBytes))
	}
	return string(response), cmp.Or(ctx.Err(), err)
}
