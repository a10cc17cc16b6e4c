package e2e_test

import (
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/servertest"
)

// The first round of the collector panics. The server keeps running, and so does the collector.
func TestCollectorSurvivesAPanic(t *testing.T) {
	t.Parallel()
	resumed := make(chan struct{})
	resume := sync.OnceFunc(func() { close(resumed) })
	wrap := func(name string, inner actor.Actor) actor.Actor {
		if name != "status-collector" {
			return inner
		}
		rounds := 0
		return actor.ReceiveFunc(func(ctx actor.Context) {
			switch ctx.Message().(type) {
			case *actor.Started, engine.Drained:
			default:
				if rounds++; rounds == 1 {
					panic("injected")
				}
			}
			if inner.Receive(ctx); rounds == 2 {
				resume()
			}
		})
	}
	e := servertest.Start(t, servertest.Options{Panics: true, Change: func(_ *servertest.Member, o *server.Options) { o.Wrap = wrap }})
	servertest.Receive(t, "the collector resumes", resumed)
	r := awaitVerdict(t, e.Members[0], status.OK, "")
	metrics := e.Members[0].HTTP(http.MethodGet, "/metrics", "").Body
	for _, want := range []string{"troupe_actor_panics_total 1\n", `troupe_ensemble_info{ensemble_id="` + r.EnsembleID + `"} 1`} {
		if !strings.Contains(metrics, want) {
			t.Errorf("the metrics lack %q", want)
		}
	}
}
