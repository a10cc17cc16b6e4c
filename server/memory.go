package server

import (
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/persistence/headroom"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/memory"
)

// startMemory derives the memory limits from the configuration, gives them to the stages and the commands, and starts their monitor.
func (s *Server) startMemory(env *words.Environment) (feature.Parts, error) {
	available := headroom.Available()
	monitor := memory.NewMonitor(s.config.Limits.TreeMemoryBytes(available), s.members, s.board)
	log := s.log.With().Str("component", "memory").Logger()
	limit := monitor.Lowest().Bytes
	line, text := log.Info(), "memory limit of the tree"
	switch {
	case limit == 0:
		text = "the tree has no memory limit on this server"
	case available > 0 && limit > available:
		line, text = log.Warn(), "maxTreeMemory exceeds the available memory, so it does not protect this server"
	}
	line.Int64("limit_bytes", limit).Int64("available_bytes", available).Msg(text)
	env.MemoryLimit, s.options.Prep.MemoryLimit = monitor.Lowest, func() int64 { return monitor.Lowest().Bytes }
	s.options.Prep.MaxUnapplied = unappliedBytes(available)
	if bytes := s.config.Limits.ClientMemoryBytes(available); bytes > 0 {
		s.options.ClientMemory = &stage.ClientMemory{Limit: bytes}
	}
	clients := s.options.ClientMemory
	findings := func() []feature.Finding {
		if env.View() == nil { // the clients of the last pipeline are gone
			return nil
		}
		return memory.ClientFindings(clients, s.runtime.Clock.MonoUs())
	}
	monitor.Start(s.runtime, func() int64 { return env.Tree().Memory }, findings)
	all := func() []feature.Finding { return append(findings(), memory.ChangeFindings(headroom.System())...) }
	return feature.Parts{Stop: monitor.Stop, Findings: all, Metrics: memory.ClientMetrics(clients)}, nil
}

// unappliedBytes returns the memory for writes in flight, so that a follower that stops reading costs an eighth of the available memory.
// The minimum leaves space on its link for the parts of a snapshot. The result is 0 if the available memory is unknown.
func unappliedBytes(available int64) int {
	if available <= 0 {
		return 0
	}
	return int(min(max(available/32, 8<<20), 64<<20))
}

// commitLogBytes returns the memory for a leader's recent transactions: 2% of the available memory, so that a restore can still hold two
// trees. A follower that needs older transactions gets them from the log.
func commitLogBytes() int64 { return headroom.Available() / 50 }
