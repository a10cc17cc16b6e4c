package server_test

import (
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestStalledPipelineIsReported(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	m, blocked := servertest.Standalone(t), make(chan struct{})
	unblock := sync.OnceFunc(func() { close(blocked) })
	defer unblock()
	entered := make(chan struct{})
	m.Server().Env().Runtime.Dispatchers.Shared().Schedule(func() { close(entered); <-blocked })
	<-entered // an actor whose turn comes first could still answer
	if r := m.HTTP(http.MethodGet, "/status", ""); !strings.Contains(r.Body, "its request pipeline does not respond") {
		t.Errorf("/status returns %d: %.1000s", r.Status, r.Body)
	}
	for _, route := range []string{"/metrics", "/commands/stages", "/actors"} {
		if r := m.HTTP(http.MethodGet, route, ""); r.Status != http.StatusOK {
			t.Errorf("%s returns %d: %.1000s", route, r.Status, r.Body)
		}
	}
	m.AwaitLog("pipeline stalled")
	unblock()
	m.AwaitLog("pipeline stall ended")
}
