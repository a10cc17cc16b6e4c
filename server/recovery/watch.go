package recovery

import (
	"github.com/troupekeeper/troupe/messages"
)

// SecondLeader is a server that a recovery gave up and that serves clients outside this ensemble: it leads, or follows another leader.
type SecondLeader struct {
	Server  messages.ServerID `json:"server"`
	Address string            `json:"address"`  // where it answered, host:port
	SinceMs int64             `json:"since_ms"` // when it first did, in milliseconds since 1970
}

// SecondLeaders returns the result of this server's last probe of the addresses that a recovery gave up, ordered by server id. Any entry
// means that the ensemble is split. It does not block, and a nil Service has none. The caller must not modify the result.
func (s *Service) SecondLeaders() []SecondLeader {
	if s == nil {
		return nil
	}
	if found := s.secondLeaders.Load(); found != nil {
		return *found
	}
	return nil
}
