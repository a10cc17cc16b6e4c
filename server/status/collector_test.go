package status_test

import (
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/status"
)

func metricsOf(t *testing.T, s *server.Server) string {
	t.Helper()
	response, err := http.Get("http://" + s.AdminAddress() + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// The first round of the collector panics. The server keeps running, and so does the collector.
func TestCollectorSurvivesAPanic(t *testing.T) {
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
	e, err := server.Embed(t.Context(), server.EmbedOptions{Change: func(_ int, o *server.Options) { o.Wrap = wrap }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Stop)
	<-resumed
	r := await(t, e.Server(1), status.OK, "")
	metrics := metricsOf(t, e.Server(1))
	for _, want := range []string{"troupe_actor_panics_total 1\n", `troupe_ensemble_info{ensemble_id="` + r.EnsembleID + `"} 1`} {
		if !strings.Contains(metrics, want) {
			t.Errorf("the metrics lack %q", want)
		}
	}
}
