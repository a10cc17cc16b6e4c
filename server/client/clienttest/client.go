package clienttest

import (
	"context"
	"net"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// Client is a connection to an ensemble, with methods that inject faults into it.
type Client struct {
	// Conn is the connection for the code under test. It is closed when the test ends.
	Conn *client.Conn

	t        testing.TB
	ensemble *Ensemble
	options  client.Options
	network  *clientNetwork
}

// Dial connects a new client, and returns when it has a session. The client uses all members unless options.Servers names some of
// them. If the servers are external, options.Chroot is relative to the test's chroot.
func (e *Ensemble) Dial(t testing.TB, options client.Options) *Client {
	t.Helper()
	network := &clientNetwork{network: newNetwork(), dialServer: options.Dial}
	t.Cleanup(network.close)
	if options.Dial == nil {
		network.dialServer = func(ctx context.Context, address string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		}
	}
	if len(options.Servers) == 0 {
		options.Servers = e.Servers()
	}
	if options.Chroot == "/" {
		options.Chroot = ""
	}
	options.Chroot, options.Dial = e.chroot+options.Chroot, network.dial
	c := &Client{t: t, ensemble: e, options: options, network: network}

	options.Wait = true
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	var err error
	if c.Conn, err = client.Dial(ctx, "", options); err != nil {
		t.Fatalf("clienttest: dial: %v", err)
	}
	t.Cleanup(func() {
		network.reset()
		if e.peers != nil && len(e.peers.connected()) < len(e.servers) {
			network.close() // the client's server may be unable to reply, and Close would wait for it
		}
		_ = c.Conn.Close() // a session that cannot be closed expires
	})
	e.dialed.mu.Lock()
	defer e.dialed.mu.Unlock()
	e.dialed.list = append(e.dialed.list, c)
	return c
}

// Options returns the options of Conn, including its servers and chroot. Use them for code that connects by itself: partitions,
// DropNextReply and Expire also affect every connection that is opened with these options.
func (c *Client) Options() client.Options { return c.options }

// Partition silently blocks the traffic between the client and all servers until Heal is called. Neither side gets an error, and new
// connection attempts hang.
func (c *Client) Partition() { c.network.block(true, true) }

// PartitionInbound is like Partition, but blocks only the traffic from the servers to the client. The servers still execute the
// requests of an open connection.
func (c *Client) PartitionInbound() { c.network.block(true, false) }

// PartitionOutbound is like Partition, but blocks only the traffic from the client to the servers. The client still receives the watch
// events of an open connection.
func (c *Client) PartitionOutbound() { c.network.block(false, true) }

// Heal ends all partitions of the client. Connections that are still open deliver the data that was held back. If the client has closed
// a connection in the meantime, its held requests are lost.
func (c *Client) Heal() { c.network.heal() }

// DropNextReply lets the server execute the client's next request, and then breaks the connection instead of delivering the reply. The
// returned channel is closed when that has happened. Several calls affect as many requests.
//
// If ops are given, only a request of one of these types counts. OpCreate matches every type of create request, and OpGetChildren also
// matches OpGetChildren2. Requests that maintain the session never count: pings, authentication, the proofs of a lease and the renewal
// of watches.
//
// DropNextReply fails the test if the client uses TLS.
func (c *Client) DropNextReply(ops ...messages.OpCode) <-chan struct{} {
	if c.options.TLS != nil {
		c.t.Helper()
		c.t.Errorf("clienttest: drop the next reply: replies cannot be identified in a TLS connection; dial without Options.TLS")
		return nil
	}
	return c.network.dropNextReply(ops)
}
