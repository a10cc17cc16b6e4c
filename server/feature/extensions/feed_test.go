package extensions

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/server/stages"
)

// flushRecorder calls a function for each flush.
type flushRecorder struct {
	*httptest.ResponseRecorder
	flushed func()
}

func (r flushRecorder) Flush()                         { r.flushed() }
func (flushRecorder) SetWriteDeadline(time.Time) error { return nil }

func TestFeedFlushesOnceForTheEventsThatAreReady(t *testing.T) {
	const events = 20
	feed := stages.NewFeed()
	c := stagetest.New(t, stagetest.Options{}, feed.Stage()).Connect()
	c.Create("/n", "")
	sub, err := feed.Subscribe("/n", stages.Now)
	if err != nil {
		t.Fatal(err)
	}
	for range events {
		c.Set("/n", "x")
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	w := flushRecorder{httptest.NewRecorder(), cancel}
	stream := &feedStream{w: w, control: http.NewResponseController(w), sub: sub}
	stream.run(ctx)
	if got := strings.Count(w.Body.String(), "event: change"); got != events {
		t.Errorf("the first flush has sent %d events, want %d", got, events)
	}
}
