package monitor

import (
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/server/feature"
)

// recentMissingLogin is how long a refusal is reported. Some clients give up after one attempt, so it must last until an operator checks.
const recentMissingLogin = 10 * time.Minute

// loginFindings reports that clients have recently been refused for having no login.
func loginFindings(env *feature.Env) []feature.Finding {
	rt := env.Runtime
	address := connection.MissingLoginSince(rt, rt.Clock.MonoUs()-recentMissingLogin.Microseconds())
	if address == "" {
		return nil
	}
	return []feature.Finding{{
		Code: "login_missing",
		Text: fmt.Sprintf("clients without a valid login were refused (%d since the server started, the latest from %s): troupe "+
			"who and the server's log show what they presented", rt.Metrics.LoginMissing.Load(), address),
	}}
}
