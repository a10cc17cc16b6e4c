package clienttest

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// Expire makes the servers end the current session of Conn and, unless they use TLS, all sessions that were opened with Options. It
// returns when the servers have deleted their ephemeral nodes. Unless the client is partitioned, Expire also waits until Conn has noticed,
// so its next call uses a new session. The other connections notice when they reconnect.
//
// The session ends before its timeout, so another client can acquire a lock before its holder notices the loss. That is also what a
// holder experiences after a long pause. Use Partition to test a holder that stops in time.
func (c *Client) Expire() {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	partitioned := c.network.partitioned()
	if partitioned {
		cancel() // if Conn is between two sessions, it cannot open the next one
	}
	session, err := c.Conn.Session(ctx)
	if err != nil && !partitioned {
		c.t.Fatalf("clienttest: expire the session: the client has none: %v", err)
	}
	relayed, err := c.closeSessions(session)
	if err != nil {
		c.t.Fatalf("clienttest: expire the session: %v", err)
	}
	if partitioned || c.network.partitioned() {
		return
	}
	for _, s := range relayed {
		_ = s.conn.Close() // it may be closed already
	}
	session.DropConnection()
	select {
	case <-session.Done():
	case <-ctx.Done():
		c.t.Fatalf("clienttest: expire the session: the client did not notice the expiry within %v", waitTimeout)
	}
}

// closeSessions closes the current session of Conn, unless it is nil, and the recorded sessions, and returns the latter.
func (c *Client) closeSessions(current *client.Client) (relayed []relayedSession, err error) {
	// The clients must not reconnect in the meantime, because they would take their sessions back.
	defer c.network.suspend()()
	c.network.update(func() { relayed, c.network.sessions = c.network.sessions, nil })
	passwords, auth := map[messages.SessionID][]byte{}, c.options.Auth
	if current != nil {
		id, password := current.Session()
		passwords[id], auth = password, current.Credentials()
	}
	for _, s := range relayed {
		passwords[s.id] = s.password
	}
	twin := client.Options{Servers: c.ensemble.usableServers(), TLS: c.options.TLS, SASL: c.options.SASL, Auth: auth}
	for twin.Session, twin.Password = range passwords {
		if err := poll(func(ctx context.Context) error { return closeOnServer(ctx, twin) }); err != nil {
			return nil, err
		}
	}
	return relayed, nil
}

// closeOnServer takes over a session on a separate connection and closes it. It returns nil only if the session had already ended,
// so the caller's next attempt confirms the result.
func closeOnServer(ctx context.Context, options client.Options) error {
	twin, err := client.Connect(ctx, options)
	if errors.Is(err, client.ErrSessionExpired) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(errors.New("the session is still open"), twin.CloseSession(ctx))
}

// A relayedSession is a session that a server has granted on a connection of a Client.
type relayedSession struct {
	id       messages.SessionID
	password []byte
	conn     *clientConn
}

// recordSession reads the session from the server's handshake, which may span chunks. The caller must hold the network's mutex.
func (c *clientConn) recordSession(chunk []byte) {
	const idOffset, lengthOffset, passwordOffset, end = 12, 20, 24, 40
	if len(c.handshake) == end {
		return
	}
	c.handshake = append(c.handshake, chunk[:min(len(chunk), end-len(c.handshake))]...)
	// The password's length distinguishes a handshake from TLS and from the response to a four-letter word.
	if len(c.handshake) < end || binary.BigEndian.Uint32(c.handshake[lengthOffset:]) != end-passwordOffset {
		return
	}
	if id := messages.SessionID(binary.BigEndian.Uint64(c.handshake[idOffset:])); id != 0 {
		c.network.sessions = append(c.network.sessions, relayedSession{id, c.handshake[passwordOffset:], c})
	}
}

// ExpireSessions makes the servers end the sessions of all code that has connected by itself, with any client library. The Conn of each
// [Client] and the custom stages keep their sessions. ExpireSessions returns when all members that are neither stopped nor isolated have
// deleted the ephemeral nodes. The clients notice the expiry when they reconnect.
//
// ExpireSessions fails the test if there is no such session, and skips the test if the servers are external.
func (e *Ensemble) ExpireSessions() {
	e.t.Helper()
	e.requireMember("expire the sessions of other clients", 0)
	if !e.hasQuorum() {
		e.t.Fatalf("clienttest: expire sessions: too many members are stopped or isolated to form a quorum; call Restart or Rejoin first")
	}
	// The first pass only lists, so that the second does not end the sessions that replace the expired ones.
	victims := map[messages.SessionID]bool{}
	e.expireOnMembers(func(id messages.SessionID) bool {
		victims[id] = true
		return false
	})
	e.dialed.mu.Lock()
	dialed := slices.Clone(e.dialed.list)
	e.dialed.mu.Unlock()
	for _, c := range dialed {
		delete(victims, c.sessionID())
	}
	if len(victims) == 0 {
		e.t.Fatalf("clienttest: expire sessions: only test clients have sessions; wait until your code has connected, or use Client.Expire")
	}
	e.expireOnMembers(func(id messages.SessionID) bool { return victims[id] })
}

// expireOnMembers ends the selected sessions on every usable member, because each may lag behind the others.
func (e *Ensemble) expireOnMembers(selected func(messages.SessionID) bool) {
	e.t.Helper()
	for _, member := range e.peers.connected() {
		err := poll(func(ctx context.Context) error {
			if _, ok := e.role(member); !ok {
				return fmt.Errorf("member %d does not serve clients", member)
			}
			return e.embedded.Server(member+1).ExpireSessions(ctx, selected)
		})
		if err != nil {
			e.t.Fatalf("clienttest: expire sessions: %v", err)
		}
	}
}

// sessionID returns the session of Conn, or 0. It waits for a session that is being opened, unless the client cannot reach a member.
func (c *Client) sessionID() (id messages.SessionID) {
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	usable := func(address string) bool { return slices.Contains(c.ensemble.usableServers(), address) }
	if c.network.partitioned() || !slices.ContainsFunc(c.options.Servers, usable) {
		cancel()
	}
	if session, err := c.Conn.Session(ctx); err == nil {
		id, _ = session.Session()
	}
	return id
}
