package server

import (
	"net"
	"net/http"
	"strconv"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/server/internal/periodic"
	"github.com/troupekeeper/troupe/server/recovery"
)

// startRecovery starts the service that implements troupe recover, and its background task.
func (s *Server) startRecovery() *recovery.Service {
	system := s.runtime.System
	o := recovery.Options{
		Members: s.members, Board: s.board, TxnTime: s.store.TxnTime, Now: s.o.Clock.WallMs,
		Peer:  func(m cluster.Recover) { system.Root.Send(system.NewLocalPID(cluster.PeerName()), m) },
		Store: s.store, Configured: s.config.Ensemble.Membership, Log: s.log.With().Str("component", "recover").Logger(),
	}
	if _, port, err := net.SplitHostPort(s.ClientAddress()); err == nil {
		o.ClientPort, _ = strconv.Atoi(port)
	}
	if c := s.config.Admin; c.Enabled && c.Port != 0 && s.config.AdminTLS.Scheme() == "http" {
		direct := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
		o.Admin = recovery.AdminPorts{HTTP: direct, Scheme: "http", Port: strconv.Itoa(c.Port)}
	}
	service := recovery.New(o)
	s.recoveryWatch = periodic.Start(s.runtime, periodic.Options{Name: "recovery-watch", Interval: recovery.WatchInterval, Run: service.Watch})
	return service
}
