package monitor

import (
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/server/feature"
)

// overloadFindings reports that clients have recently had to wait for their TLS handshakes.
func overloadFindings(rt *engine.Runtime) []feature.Finding {
	if !rt.OverloadedWithin(time.Minute) {
		return nil
	}
	return []feature.Finding{{
		Code: "handshake_overload",
		Text: "overloaded within the last minute: clients connected faster than their TLS handshakes could be completed, so session expiry " +
			"was postponed; give the server more CPU, or find the clients that keep reconnecting",
	}}
}
