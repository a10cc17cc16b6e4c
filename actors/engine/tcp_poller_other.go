//go:build !linux

package engine

import (
	"io"
	"net"
)

// poller is implemented only on Linux. On other systems, each connection has a reader goroutine.
type poller struct{}

func newPoller() *poller           { return nil }
func (p *poller) wakeUp()          {}
func (p *poller) unfinished() bool { return false }
func (p *poller) look()            {}
func (p *poller) wait() int        { return 0 }
func (p *poller) serve(int)        {}
func (p *poller) end()             {}

func (p *poller) addGuest(*poller) error { return nil }
func (p *poller) removeGuest(*poller)    {}

func onLoop(t Transport, _ *Loop) Transport { return t }

func acceptOnLoop(a Acceptor, _ *Loop) Acceptor { return a }

func acceptSockets(l *net.TCPListener, _ bool) (io.Closer, func() (Transport, error), error) {
	return l, acceptConns(l, NewTCPTransport), nil
}
