package server

import (
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/server/recovery"
)

// startRecovery starts the service behind troupe recover.
func (s *Server) startRecovery() *recovery.Service {
	service := recovery.New(recovery.Options{
		Members: s.members, Board: s.board, TxnTime: s.store.TxnTime, Now: s.o.Clock.WallMs,
		Peer: func(m cluster.Recover) { s.runtime.System.Root.Send(s.role, m) },
	})
	return service
}
