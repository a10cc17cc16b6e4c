package servertest

import (
	"context"
	"encoding/binary"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// DNS is a name server for one test. Its methods may be called on any goroutine.
type DNS struct {
	conn  net.PacketConn
	hosts sync.Map // the net.IP of each name, which ends with a dot
	hung  atomic.Bool
	code  atomic.Uint32
	delay atomic.Int64
}

// NewDNS starts a name server that knows no names. It stops when the test ends.
func NewDNS(t testing.TB) *DNS {
	t.Helper()
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	d := &DNS{conn: conn}
	go d.serve()
	return d
}

// Set gives a name an IPv4 address. With an empty address the name no longer exists.
func (d *DNS) Set(name, ip string) { d.hosts.Store(name+".", net.ParseIP(ip).To4()) }

// Hang makes the server ignore all queries, or respond to them again.
func (d *DNS) Hang(hung bool) { d.hung.Store(hung) }

// Response codes for Fail.
const (
	DNSWorking       = 0
	DNSServerFailure = 2
	DNSNoSuchName    = 3
	DNSRefused       = 5
)

// Fail makes the server respond to all queries with an error code, until it is called with DNSWorking.
func (d *DNS) Fail(code uint8) { d.code.Store(uint32(code)) }

// Slow delays every response.
func (d *DNS) Slow(delay time.Duration) { d.delay.Store(int64(delay)) }

// Resolver returns a resolver that queries only this server.
func (d *DNS) Resolver() *net.Resolver {
	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "udp", d.conn.LocalAddr().String())
	}}
}

func (d *DNS) serve() {
	query := make([]byte, 1500)
	for {
		size, from, err := d.conn.ReadFrom(query)
		if err != nil {
			return
		}
		if response := d.respond(query[:size]); response != nil && !d.hung.Load() {
			time.AfterFunc(time.Duration(d.delay.Load()), func() { _, _ = d.conn.WriteTo(response, from) })
		}
	}
}

// respond returns the response to a query in the format of RFC 1035, or nil if the query is truncated.
func (d *DNS) respond(query []byte) []byte {
	const headerSize, typeA = 12, 1
	name, end := "", headerSize
	for ; end < len(query) && query[end] != 0; end += 1 + int(query[end]) {
		name += string(query[end+1:min(end+1+int(query[end]), len(query))]) + "."
	}
	if end += 5; end > len(query) { // the empty label, the type and the class
		return nil
	}
	response := append([]byte(nil), query[:end]...)
	copy(response[2:], []byte{0x84, 0x80, 0, 1, 0, 0, 0, 0, 0, 0}) // an authoritative response with one question
	known, _ := d.hosts.Load(name)
	code := byte(d.code.Load())
	switch ip, _ := known.(net.IP); {
	case code != DNSWorking:
		response[3] |= code
	case ip == nil:
		response[3] |= DNSNoSuchName
	case binary.BigEndian.Uint16(query[end-4:]) == typeA:
		response[7] = 1
		response = append(append(response, 0xC0, headerSize, 0, typeA, 0, 1, 0, 0, 0, 0, 0, 4), ip...)
	}
	return response
}
