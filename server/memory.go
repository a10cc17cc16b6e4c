package server

import (
	"github.com/troupekeeper/troupe/server/admin/command"
	"github.com/troupekeeper/troupe/server/internal/memory"
)

// limitMemory derives the tree's memory limit from the configuration, and gives it to prep.
func (s *Server) limitMemory() {
	s.memory = memory.NewMonitor(s.config.Limits.TreeMemoryBytes(memory.Available()), s.members, s.board)
	s.options.Prep.MemoryLimit = func() int64 { return s.memory.Lowest().Bytes }
}

// monitorMemory logs this server's limit, starts the monitor, and lets commands and metrics read the limit.
func (s *Server) monitorMemory(env *command.Environment) {
	log := s.log.With().Str("component", "memory").Logger()
	limit, available := s.memory.Lowest().Bytes, memory.Available()
	line, text := log.Info(), "memory limit of the tree"
	switch {
	case limit == 0:
		text = "the tree has no memory limit on this server"
	case available > 0 && limit > available:
		line, text = log.Warn(), "maxTreeMemory exceeds the available memory, so it does not protect this server"
	}
	line.Int64("limit_bytes", limit).Int64("available_bytes", available).Msg(text)
	env.MemoryLimit = s.memory.Lowest
	s.memory.Start(s.runtime, func() int64 { return env.Tree().Memory })
}
