package stage

import (
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// LogLimit logs that a request was rejected because of the limit that err names. Clients can trigger these messages, so they are rate
// limited.
func (env *Env) LogLimit(r *messages.Request, err error) {
	line := engine.Limited(env.Runtime).On(&env.Log, zerolog.InfoLevel, err.Error())
	if line == nil {
		return
	}
	for _, id := range r.Identities {
		if id.Scheme == messages.SchemeIP {
			line.Str("client", id.ID)
		}
	}
	line.Stringer("session", r.Session).Stringer("op", r.Op).Msg("request rejected: " + err.Error())
}
