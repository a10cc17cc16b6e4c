package server

import (
	"github.com/troupekeeper/troupe/server/admin/command"
	"github.com/troupekeeper/troupe/server/internal/feature"
	"github.com/troupekeeper/troupe/server/internal/memory"
)

// startMemory derives the tree's memory limit from the configuration, gives it to prep and the commands, and starts its monitor.
func (s *Server) startMemory(env *command.Environment) (feature.Parts, error) {
	available := memory.Available()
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
	monitor.Start(s.runtime, func() int64 { return env.Tree().Memory })
	return feature.Parts{Stop: monitor.Stop}, nil
}
