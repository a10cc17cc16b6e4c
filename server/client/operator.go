package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/troupekeeper/troupe/messages/jute"
)

// errNoOperatorCalls is the error for a server that closes an operator connection without acknowledging it.
var errNoOperatorCalls = errors.New("the server closed the connection: it is ZooKeeper, has " +
	"admin.onClientPort=false, or has reached a connection limit (maxClientCnxns)")

// DialOperator opens an operator connection to the client port at addr. The connection carries HTTP/1.1 requests to the server's admin
// routes, with the identities that TLS and SASL have proved. It needs no session, so it works without a quorum. DialOperator uses the
// options TLS, SASL, Dial and Timeout.
//
// DialOperator is an operator call. Applications use [Dial].
func DialOperator(ctx context.Context, addr string, o Options) (net.Conn, error) {
	o.Servers = []string{addr}
	o, err := o.complete()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, o.Timeout)
	defer cancel()
	conn, err := o.open(ctx, addr, addr)
	if err == nil {
		stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
		err = o.operatorLogin(ctx, conn, addr)
		if !stop() {
			return nil, ctx.Err()
		}
		if err == nil {
			return conn, nil
		}
		_ = conn.Close() // the error of the login is the relevant one
	}
	if other := o.withFallback(err); other != nil {
		return DialOperator(ctx, addr, *other)
	}
	// A plaintext port closes the connection after a TLS handshake, and a TLS port does the same after the marker.
	if early := (*earlyEnd)(nil); errors.As(err, &early) && o.TLS != nil {
		if mismatch := o.otherProtocol(ctx, addr); mismatch != nil {
			return nil, mismatch
		}
	}
	if errors.Is(err, errNoOperatorCalls) && o.TLS == nil {
		return nil, fmt.Errorf("%w; if the port requires TLS, enable TLS in the client", err)
	}
	return nil, explainAlert(addr, err)
}

func (o *Options) operatorLogin(ctx context.Context, conn net.Conn, addr string) error {
	if err := expectEcho(conn, jute.OperatorMarker); err != nil {
		return err
	}
	if o.SASL != nil {
		if err := Prove(ctx, conn, addr, o.SASL, o.Timeout); err != nil {
			return err
		}
	}
	const emptyFrame = "\x00\x00\x00\x00"
	if err := expectEcho(conn, emptyFrame); err != nil {
		return err
	}
	return conn.SetDeadline(time.Time{})
}

// expectEcho sends a text and waits until the server has sent it back.
func expectEcho(conn net.Conn, text string) error {
	echo := make([]byte, len(text))
	_, err := io.WriteString(conn, text)
	if err == nil {
		_, err = io.ReadFull(conn, echo)
	}
	switch {
	case hungUp(err):
		return errNoOperatorCalls
	case err == nil && string(echo) != text:
		return fmt.Errorf("%w: this is not a client port", ErrProtocol)
	}
	return err
}
