package zookeeper

import (
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// This file decides when this server's clients must reconnect. Their sessions stay alive.

// updateLastContact records when this server last received data from ZooKeeper's leader.
func (a *leaderActor) updateLastContact(now int64) {
	if a.conn != nil && a.core.UpToDate() {
		a.lastContact = now - a.conn.silent(now)
	}
}

// detach closes the connections of clients whose sessions ZooKeeper may have expired by now. A leader that continues without this
// server receives no heartbeats for those sessions and gives their locks to other clients, so the clients must stop relying on them.
func (a *leaderActor) detach(now int64) {
	silentMs := (now - a.lastContact) / 1000 // milliseconds
	a.closeConns("no contact with a ZooKeeper leader for longer than the session timeout", func(s *engine.ConnStats) bool {
		return silentMs > int64(s.Timeout.Load())
	})
}

// reattach closes all client connections, so that the clients reconnect with their sessions.
func (a *leaderActor) reattach() {
	a.closeConns("this server has reconnected to ZooKeeper's leader, so the client must reattach its session",
		func(*engine.ConnStats) bool { return true })
}

func (a *leaderActor) closeConns(reason string, which func(*engine.ConnStats) bool) {
	for _, c := range a.opts.Runtime.Conns.All() {
		if c.Stats.Session.Load() != 0 && which(c.Stats) {
			a.opts.Runtime.SendToConn(c.ID, &messages.CloseConn{Conn: c.ID, Why: messages.EndNotServing, Reason: reason})
		}
	}
}
