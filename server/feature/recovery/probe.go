package recovery

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
)

// probeTLS accepts any certificate, because a member whose certificate has expired or cannot be verified here still serves. Probes send no
// credentials, and their replies can only prevent a recovery or raise an alarm.
var probeTLS = &tls.Config{InsecureSkipVerify: true}

// probeHTTP queries admin ports in the same way.
var probeHTTP = &http.Client{
	Transport:     &http.Transport{TLSClientConfig: probeTLS, DisableKeepAlives: true},
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

// maxProbeReply is the size limit of a reply in bytes.
const maxProbeReply = 4096

// probe is one exchange with a port.
type probe struct {
	net.Conn
	reply string
	// answered is true if any byte has arrived, even in a handshake that has failed. A connection alone proves nothing, because proxies
	// accept connections for servers that are gone.
	answered bool
	local    bool // the port is on this machine
}

// Read implements io.Reader.
func (p *probe) Read(b []byte) (int, error) {
	n, err := p.Conn.Read(b)
	p.answered = p.answered || n > 0
	return n, err
}

// sendSrvr sends srvr, which every release accepts regardless of the whitelist. If config is nil, it does not use TLS.
func sendSrvr(ctx context.Context, address string, config *tls.Config) *probe {
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err != nil {
		return &probe{}
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	remote := conn.RemoteAddr().(*net.TCPAddr).IP
	p := &probe{Conn: conn, local: remote.IsLoopback() || remote.Equal(conn.LocalAddr().(*net.TCPAddr).IP)}
	var stream io.ReadWriter = p
	if config != nil {
		stream = tls.Client(p, config)
	}
	if _, err := io.WriteString(stream, "srvr\n"); err == nil { // a TLS port would wait for a fifth byte
		reply, _ := io.ReadAll(io.LimitReader(stream, maxProbeReply)) // a part of the reply is useful too
		p.reply = string(reply)
	}
	return p
}
