package shell

import (
	"context"
	"io"
	"net"
	"slices"
	"time"
)

// httpProbeDelay is how long the shell waits for a server's reply before it checks whether the port speaks HTTP. A client port replies
// to the handshake immediately. An HTTP server mistakes the handshake for an incomplete request and waits for the rest.
const httpProbeDelay = 500 * time.Millisecond

// allSpeakHTTP reports whether every server responds to an HTTP request.
func allSpeakHTTP(ctx context.Context, servers []string) bool {
	return !slices.ContainsFunc(servers, func(address string) bool { return !speaksHTTP(ctx, address) })
}

func speaksHTTP(ctx context.Context, address string) bool {
	ctx, cancel := context.WithTimeout(ctx, 4*httpProbeDelay)
	defer cancel()
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err != nil {
		return false
	}
	defer conn.Close()
	deadline, _ := ctx.Deadline()
	conn.SetDeadline(deadline)
	if _, err := io.WriteString(conn, "HEAD / HTTP/1.0\r\n\r\n"); err != nil {
		return false
	}
	var answer [4]byte
	_, err = io.ReadFull(conn, answer[:])
	return err == nil && string(answer[:]) == "HTTP"
}
