package cluster

import (
	"errors"
	"sync/atomic"

	"github.com/troupekeeper/troupe/cluster/internal/peer"
	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/messages"
)

// linkGate implements link.Gate with the credentials that the peer has published. The peer does that before the first link exists.
type linkGate struct {
	m   *member
	own atomic.Pointer[peer.ShowCredentials]
}

// Credentials implements link.Gate.
func (g *linkGate) Credentials() *messages.Credentials { return g.own.Load().Credentials }

// JoinToken implements link.Gate.
func (g *linkGate) JoinToken() string { return g.m.JoinToken }

// Check implements link.Gate.
func (g *linkGate) Check(other *messages.Credentials) (err error) {
	own := g.own.Load()
	if other != nil {
		err = roster.Check(own.Credentials, other)
		g.m.post(peer.ServerMet{Credentials: other, Err: err})
	}
	if err == nil && own.Barred != "" {
		err = errors.New(own.Barred)
	}
	return err
}
