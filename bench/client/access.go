package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	protocol "github.com/troupekeeper/troupe/server/client"
)

// Access specifies the TLS settings and credentials for connections. The zero value means plaintext without authentication.
type Access struct {
	TLS  func(host string) *tls.Config
	SASL sasl.Mechanism
	Auth []protocol.Auth
}

// Open reports whether a connection needs only the protocol handshake, without TLS or authentication.
func (a *Access) Open() bool { return a.TLS == nil && a.SASL == nil && len(a.Auth) == 0 }

// secure performs the TLS handshake if TLS is configured. On error it closes the connection.
func (a *Access) secure(conn net.Conn, address string, timeout time.Duration) (net.Conn, error) {
	if a.TLS == nil {
		return conn, nil
	}
	if err := conn.SetDeadline(time.Now().Add(timeout)); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	secured, err := protocol.Secure(context.Background(), conn, address, a.TLS(host))
	if wire.ClosedByConnLimit(err) {
		return nil, fmt.Errorf("connect to %s: %w; the port may not use TLS, or the server may have reached its limit per client address; "+
			"to lift the limit, %s", address, err, wire.ConnLimitRemedy)
	}
	return secured, err
}

// logIn authenticates on a connection that already has a session.
func (a *Access) logIn(conn net.Conn, address string, timeout time.Duration) error {
	if a.SASL != nil {
		if err := protocol.Prove(context.Background(), conn, address, a.SASL, timeout); err != nil {
			return err
		}
	}
	for _, credential := range a.Auth {
		b, start := jute.BeginFrame(nil)
		b = jute.AppendRequestHeader(b, jute.RequestHeader{Xid: messages.XidAuth, Op: messages.OpAuth})
		b = (&jute.AuthPacket{Scheme: credential.Scheme, Auth: credential.Auth}).Append(b)
		if err := conn.SetDeadline(time.Now().Add(timeout)); err != nil {
			return err
		}
		if _, err := conn.Write(jute.EndFrame(b, start)); err != nil {
			return err
		}
		body, err := wire.ReadFrame(conn)
		if err != nil {
			return fmt.Errorf("read the reply to the %s credentials: %w", credential.Scheme, err)
		}
		if h, _, err := wire.ParseReplyHeader(body); err != nil || h.Code != wire.CodeOK {
			return errors.Join(fmt.Errorf("%s rejected the %s credentials", address, credential.Scheme), err)
		}
	}
	return nil
}

// Resume performs the TLS handshake on a new connection, resumes a session that has seen the given zxid, and authenticates. The zero
// session opens a new one. The caller must use the returned connection.
func (a *Access) Resume(conn net.Conn, address string, timeoutMS int32, timeout time.Duration, zxid int64, session wire.ConnectResponse,
) (net.Conn, wire.ConnectResponse, error) {
	c := &Client{Access: *a, SessionTimeout: time.Duration(timeoutMS) * time.Millisecond, zxid: zxid, session: session}
	err := c.attach(conn, address, timeout)
	return c.conn, c.session, err
}
