package clients

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

// ID identifies a session. In JSON it is a string such as 0x10000a3f2c40001, because JavaScript rounds large numbers.
type ID messages.SessionID

// String formats the id as ZooKeeper's tools do.
func (id ID) String() string { return messages.SessionID(id).String() }

// MarshalText implements encoding.TextMarshaler.
func (id ID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (id *ID) UnmarshalText(text []byte) error {
	n, err := strconv.ParseUint(strings.TrimPrefix(string(text), "0x"), 16, 64)
	if err != nil {
		return fmt.Errorf("invalid session id %q: expected hexadecimal, such as 0x10000a3f2c40001", text)
	}
	*id = ID(n)
	return nil
}

// The states of a client.
const (
	Connected = "connected"
	// Gone is the state of a session that is not connected to any member. It keeps its ephemerals until it expires.
	Gone = "gone"
	// Unknown is the state of a session that may be connected to a member that did not respond.
	Unknown = "unknown"
	// Closed is the state of a row without a session, which sums the recently closed connections of one host and its users.
	Closed = "closed"
)

// Client describes a session, a connection or, usually, both.
type Client struct {
	Session ID     `json:"session"` // 0x0 if the connection has no session yet
	State   string `json:"state"`

	// Fields of the connection.
	Member      messages.ServerID `json:"member"`        // the member that serves it; 0 if standalone
	Address     string            `json:"address"`       // ip:port, or only the user's IP address if the connection is inside the server
	Via         string            `json:"via,omitempty"` // "console" if the console opened the session for a user
	Users       []string          `json:"users"`         // authenticated identities, such as "digest:ann"
	TLS         *bool             `json:"tls,omitempty"` // nil if it is unknown, or if the connection is inside the server
	ConnectedMs int64             `json:"connected_ms"`
	Requests    int64             `json:"requests"` // this and the following statistics cover the connection's lifetime
	BytesIn     int64             `json:"bytes_in"`
	BytesOut    int64             `json:"bytes_out"`
	AverageUs   int64             `json:"latency_us"`
	SlowestUs   int64             `json:"slowest_us"`
	Waiting     int64             `json:"waiting"` // unanswered requests
	Watches     int               `json:"watches"` // number of watched paths
	LastOp      string            `json:"last_op"` // empty before the first request
	LastMs      int64             `json:"last_ms"`
	Now         Rates             `json:"now"`
	UnreadBytes int64             `json:"unread_bytes,omitempty"` // output that waits for a full socket
	UnreadMs    int64             `json:"unread_ms,omitempty"`    // how long the client has taken none; 0 below a second
	Limited     bool              `json:"limited,omitempty"`      // requests wait for an operator's limit, which the latencies omit
	Closed      int               `json:"closed,omitempty"`       // the number of connections in a row with the state Closed

	// Fields of the session.
	TimeoutMs  int64  `json:"timeout_ms"`
	LeftMs     *int64 `json:"left_ms"` // time until expiry without a heartbeat, at most TimeoutMs; null if the leader did not report it
	Ephemerals int    `json:"ephemerals"`
}

// withoutZeroPort removes the port from the address of an in-process connection, which has no real port.
func withoutZeroPort(address string) string {
	if strings.HasSuffix(address, ":0") {
		return text.Host(address)
	}
	return address
}

// Rates holds a connection's current per-second rates. They are measured since the previous query or, if there was none, since the
// client connected.
type Rates struct {
	OverMs    int64   `json:"over_ms"` // length of the measurement window
	Requests  float64 `json:"requests"`
	BytesIn   float64 `json:"bytes_in"`
	BytesOut  float64 `json:"bytes_out"`
	AverageUs int64   `json:"latency_us"` // average over the replies in the window; 0 if there were none
}

// Watcher is a client with a watch that covers a node.
type Watcher struct {
	Client
	Path  string   `json:"path"`  // the watched path: the node itself or an ancestor
	Kinds []string `json:"kinds"` // data and children watches fire once; persistent and recursive ones remain
}

// Missing is a member that did not report its clients.
type Missing struct {
	Member  messages.ServerID `json:"member"`
	Problem string            `json:"problem"`
}

// IncompleteError accompanies a result that may be incomplete. It lists the members that did not report their clients.
type IncompleteError []Missing

// Error implements error.
func (e IncompleteError) Error() string {
	var all []string
	for _, m := range e {
		all = append(all, fmt.Sprintf("server %d did not report its clients: %s", m.Member, m.Problem))
	}
	return strings.Join(all, "; ")
}

// missingOf returns the members that an IncompleteError lists. Any other kind of error is returned as the second result.
func missingOf(err error) (missing []Missing, other error) {
	var e IncompleteError
	if errors.As(err, &e) {
		return e, nil
	}
	return []Missing{}, err
}

// ErrNoSession means that no session has the given id. It has ended or never existed.
var ErrNoSession = errors.New("no such session: it has ended or the id is wrong")
