package server

import (
	"github.com/troupekeeper/troupe/server/admin"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/backup/backups"
	"github.com/troupekeeper/troupe/server/feature/clients"
	"github.com/troupekeeper/troupe/server/feature/extensions"
	"github.com/troupekeeper/troupe/server/feature/limits"
	"github.com/troupekeeper/troupe/server/feature/loglevel"
	"github.com/troupekeeper/troupe/server/feature/monitor"
	"github.com/troupekeeper/troupe/server/feature/rebalance"
	"github.com/troupekeeper/troupe/server/feature/recovery/recoverywatch"
	"github.com/troupekeeper/troupe/server/feature/users"
)

// starter starts one feature; see package feature.
type starter = func(*words.Environment) (feature.Parts, error)

// features lists the server's features in the order of their start. They stop in reverse order.
//
// All features start after the data directory and the actor system, and before the listeners and the role actor. Every handler of a call
// is therefore registered before a member can call it, and probes work during a long recovery. All features stop while the server still
// serves, so a task can finish its request.
func (s *Server) features() []starter {
	return []starter{
		atStop(s.closeCalls), // the features below call other members until they have stopped
		s.startMemory,
		recoverywatch.Start,
		backups.Start,
		backups.WatchKeys,
		backups.StartSchedule,
		s.startClients,
		users.Start,
		limits.Start,
		limits.StartQuotas,
		extensions.StartConsumers,
		extensions.StartCodecs,
		monitor.StartRepairs,
		monitor.StartJobs,
		monitor.StartCertificates,
		monitor.StartPauses,
		loglevel.Start,
		rebalance.Start,
		// Add a new feature here. The admin server reads the routes and metrics of the features above when it starts, and finishes its
		// requests before they stop.
		s.startAdmin,
		atStop(s.transferLeadership), // precedes the closing of any port, so that the others need not wait for a timeout
		s.startMembership,            // leaves the ensemble first, while this server still votes and its leader can commit the change
		atStop(s.stopServices),       // while this server still has its role, so that a service can finish its writes
		atStop(s.audit.Stopping),     // records the request to stop even if a later step hangs
	}
}

// atStop returns a feature that only calls stop when the server stops.
func atStop(stop func()) starter {
	return func(*words.Environment) (feature.Parts, error) { return feature.Parts{Stop: stop}, nil }
}

// closeCalls cancels the calls that this server is handling and closes its connections for calls.
func (s *Server) closeCalls() {
	s.members.Close()
	s.stopActor(s.calls)
}

func (s *Server) startClients(env *words.Environment) (feature.Parts, error) {
	env.Clients = clients.Start(clients.Options{
		Members: s.members, Runtime: s.runtime, View: env.View, Status: env.Ensemble, Auth: env.Auth, LocalSessions: s.options.LocalSessions,
	})
	return feature.Parts{Stop: env.Clients.Observe()}, nil
}

// startAdmin starts the admin server. It includes the features in admin/features.go, because admin.Start is public and provides them.
func (s *Server) startAdmin(env *words.Environment) (p feature.Parts, err error) {
	if s.admin, err = admin.Start(env, s.feed); err != nil {
		return p, err
	}
	return feature.Parts{Stop: s.admin.Close}, nil
}
