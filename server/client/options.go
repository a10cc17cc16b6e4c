package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/messages"
)

// Defaults and limits of Options.
const (
	DefaultPort     = "2181"
	DefaultTimeout  = 10 * time.Second
	DefaultMaxReply = 64 << 20
)

// Options configures a client. The zero value is valid for Dial.
type Options struct {
	Servers   []string      // "host:port" each; the default port is 2181. Dial sets it from its connection string
	KeepOrder bool          // try the servers in the given order instead of a random one
	Chroot    string        // a prefix for all paths, or ""
	Timeout   time.Duration // the requested session timeout, which the server may adjust; 0 means 10 s
	Wait      bool          // Dial keeps trying until its context ends, or no server fits the settings (ErrUnfit)
	ReadOnly  bool          // accept a read-only server, whose data may be stale, until a server with a quorum is found
	Auth      []Auth        // credentials to present on each connection
	MaxReply  int           // the largest frame taken from a server, in bytes; 0 means 64 MiB

	// RetryReads repeats a read after a connection loss, until its context or the session ends. It does not apply to Send.
	RetryReads bool
	// MaxPending limits the requests without a reply; further callers wait until their context ends. They also wait while 16 MiB of requests
	// are unwritten. 0 means DefaultMaxPending. Send has a separate limit.
	MaxPending int
	// MaxRequest is the size in bytes above which a request fails with ErrTooLarge without being sent. Set it to the servers'
	// jute.maxbuffer. A negative value means no limit. 0 means that setting's default (1,048,575) for Dial, and no limit for Connect.
	MaxRequest int

	// KeepSession makes the client wait for a server to report that the session has expired, however long no server is reachable. By
	// default the client ends the session itself shortly before a server can expire it. Set KeepSession only if nothing depends on the
	// session's ephemeral nodes, as in an interactive tool. An open lease overrides it; see Client.Lease.
	KeepSession bool

	Logger *slog.Logger // receives connections, failed attempts and the end of sessions; nil means no logging
	Hooks  Hooks        // callbacks for metrics

	// NoReasons makes the client send exactly ZooKeeper's handshake, and not ask for the reasons of rejections. Errors then
	// do not name the custom stage that rejected a request; see RejectionOf. A memory limit is reported as ErrBadArguments.
	NoReasons bool

	// InheritACL is a low-level option that service.Dial sets. A node that is created without an ACL then gets that of its parent. ZooKeeper
	// ignores the request, and stores the open ACL.
	InheritACL bool

	// Session and Password resume a session that another Client opened (see Client.Session); 0 opens a new one. Use the same Timeout as
	// that Client did: a new leader applies the original timeout, so a longer one would let a lease outlast the session.
	Session  SessionID
	Password []byte

	// OnEvent is a low-level callback; applications use Conn.Watch and Hooks.State. It receives the events of GetW, ExistsW, ChildrenW and
	// AddWatch, and changes of the connection's state, one at a time and in order. Replies that arrive after an event wait until OnEvent
	// has returned, so it must not wait for a call of this Client or its Conn. EventQueue.Push is suitable.
	OnEvent func(Event)

	// BeforeWrite, if not nil, is called before each write except the closing of the session. If it returns an error, the write is not sent
	// and fails with that error. It must not call the client.
	BeforeWrite func(op OpCode) error

	successor bool   // the session replaces one that has ended
	given     string // the servers in the order of the caller, for messages
	jitter    jitter // set only by tests

	// Dial opens a connection; nil means plain TCP.
	Dial func(ctx context.Context, addr string) (net.Conn, error)
	// LookupHost returns the addresses of a host. It is called before every attempt to connect, and each address is tried. If it is nil,
	// the system's resolver is used, unless Dial is set: Dial then receives the host names.
	LookupHost func(ctx context.Context, host string) ([]string, error)
	// TLS returns the settings for a connection that Dial has opened to a host; nil means plaintext. It is called for each
	// connection. Without a ServerName the certificate has to be the host's.
	TLS func(host string) *tls.Config
	// SASL authenticates the client on each connection, before anything else is sent; nil leaves that out. A server that refuses it
	// ends the client with ErrAuthFailed.
	SASL sasl.Mechanism
}

// Auth is one credential, for example scheme "digest" with "user:password".
type Auth struct {
	Scheme string
	Auth   []byte
}

// ParseServers is a low-level function that splits a connection string "host:port,host:port/chroot", as Dial does. chroot is "" if the
// string has none. Quotes around the string, which files of settings and variables pass on literally, are ignored.
func ParseServers(s string) (servers []string, chroot string, err error) {
	if last := len(s) - 1; last > 0 && s[0] == s[last] && (s[0] == '"' || s[0] == '\'') {
		s = s[1:last]
	}
	if strings.Contains(s, "://") {
		return nil, "", errors.New("invalid server address: expected host:port of a client port, such as zk1:2181, " +
			"without http:// or another scheme")
	}
	if i := strings.IndexByte(s, '/'); i >= 0 {
		s, chroot = s[:i], s[i:]
		if chroot == "/" {
			chroot = ""
		} else if !messages.ValidPath(chroot) {
			return nil, "", fmt.Errorf("invalid chroot %q: it must be a valid path that starts with / and does not end with /", chroot)
		}
	}
	for part := range strings.SplitSeq(s, ",") {
		if part = strings.TrimSpace(part); part == "" {
			continue
		}
		addr, err := withPort(part)
		if err != nil {
			return nil, "", err
		}
		if strings.HasPrefix(addr, ":") || strings.HasPrefix(addr, "[]") { // "$HOST:2181" with an unset variable must not mean localhost
			return nil, "", fmt.Errorf("invalid server address %q: the host is empty; expected host:port, such as localhost:2181", part)
		}
		servers = append(servers, addr)
	}
	if len(servers) == 0 {
		return nil, "", fmt.Errorf("no server in %q: expected host:port[,host:port…][/chroot]", s)
	}
	return servers, chroot, nil
}

// withPort adds the default port to an address without one.
func withPort(addr string) (string, error) {
	if _, port, err := net.SplitHostPort(addr); err == nil {
		if port == "" {
			return addr + DefaultPort, nil
		}
		return addr, nil
	}
	host := strings.TrimSuffix(strings.TrimPrefix(addr, "["), "]")
	joined := net.JoinHostPort(host, DefaultPort)
	if _, _, err := net.SplitHostPort(joined); err != nil || (strings.Contains(host, ":") && net.ParseIP(host) == nil) {
		return "", fmt.Errorf("invalid server address %q: expected host:port", addr)
	}
	return joined, nil
}

// complete checks the options and fills in what was left out.
func (o Options) complete() (Options, error) {
	if len(o.Servers) == 0 {
		return o, errors.New("options: Servers is empty; specify at least one host:port")
	}
	servers := make([]string, len(o.Servers))
	for i, s := range o.Servers {
		addr, err := withPort(s)
		if err != nil {
			return o, fmt.Errorf("options: Servers: %w", err)
		}
		servers[i] = addr
	}
	o.given = strings.Join(servers, ",")
	o.Servers = servers
	if !o.KeepOrder {
		rand.Shuffle(len(servers), func(i, j int) { servers[i], servers[j] = servers[j], servers[i] })
	}
	if o.Chroot == "/" {
		o.Chroot = ""
	}
	if o.Chroot != "" && !messages.ValidPath(o.Chroot) {
		return o, fmt.Errorf("options: Chroot %q is not a valid path", o.Chroot)
	}
	if o.Timeout == 0 {
		o.Timeout = DefaultTimeout
	}
	if ms := o.Timeout.Milliseconds(); ms < 1 || ms > 1<<31-1 {
		return o, fmt.Errorf("options: Timeout %v is out of range: 1 ms to %d ms", o.Timeout, int64(1<<31-1))
	}
	if o.MaxReply == 0 {
		o.MaxReply = DefaultMaxReply
	}
	if o.MaxPending < 0 {
		return o, fmt.Errorf("options: MaxPending is %d; it must be positive, or 0 for the default", o.MaxPending)
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Dial == nil && o.LookupHost == nil {
		o.LookupHost = net.DefaultResolver.LookupHost
	}
	if o.Dial == nil {
		dialer := &net.Dialer{}
		o.Dial = func(ctx context.Context, addr string) (net.Conn, error) { return dialer.DialContext(ctx, "tcp", addr) }
	}
	if o.Session != 0 && len(o.Password) != messages.PasswordLength {
		return o, fmt.Errorf("options: Password has %d bytes, but a session password has %d", len(o.Password), messages.PasswordLength)
	}
	return o, nil
}
