//go:build browser

package browser

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// slowGate delays each caller until its next tick while it is engaged.
type slowGate struct {
	engaged atomic.Bool
	ticks   <-chan time.Time
}

func newSlowGate() *slowGate { return &slowGate{ticks: time.Tick(100 * time.Millisecond)} }

func (g *slowGate) pass() {
	if g.engaged.Load() {
		<-g.ticks
	}
}

// gatedFS is a file system whose fsyncs pass a gate.
type gatedFS struct {
	disk.FS
	gate *slowGate
}

type gatedFile struct {
	disk.File
	gate *slowGate
}

func (fs gatedFS) Create(name string) (disk.File, error) { return fs.wrap(fs.FS.Create(name)) }
func (fs gatedFS) OpenRW(name string) (disk.File, error) { return fs.wrap(fs.FS.OpenRW(name)) }

func (fs gatedFS) wrap(f disk.File, err error) (disk.File, error) {
	if err != nil {
		return nil, err
	}
	return gatedFile{f, fs.gate}, nil
}

func (f gatedFile) Sync() error {
	f.gate.pass()
	return f.File.Sync()
}

// stageCalling returns a stage that calls a function for each batch and changes nothing.
func stageCalling(id string, place stage.Place, call func()) custom.Spec {
	return custom.Spec{ID: id, Place: place, New: func(*custom.Env) (custom.Stage, error) {
		return custom.StageFunc(func(batch []custom.Item) []custom.Item { call(); return batch }), nil
	}}
}

// keepWriting keeps several writes in flight until the test ends.
func (s *site) keepWriting() {
	c := s.connect()
	ctx := s.t.Context()
	var writers sync.WaitGroup
	for range 8 {
		writers.Go(func() {
			for ctx.Err() == nil {
				_, _ = c.Set(ctx, "/", nil, -1) // only the load matters
			}
		})
	}
	s.t.Cleanup(writers.Wait)
}

// seeIn waits until the first element that matches a selector shows all the texts.
func (b *tab) seeIn(selector string, texts ...string) {
	b.t.Helper()
	conditions := make([]string, len(texts))
	for i, text := range texts {
		conditions[i] = fmt.Sprintf("document.querySelector(%q)?.innerText.includes(%q)", selector, text)
	}
	b.await(strings.Join(conditions, " && "))
}

// actorPositions evaluates to the position and size of each card of the graph.
const actorPositions = `JSON.stringify([...document.querySelectorAll(".flow .actor")].map(e => e.getBoundingClientRect()))`

func TestPipelineShowsASlowStage(t *testing.T) {
	gate := newSlowGate()
	s := open(t, servertest.Options{Stages: []custom.Spec{
		stageCalling("tenants", custom.BeforeRequest, func() {}), stageCalling("schema-check", custom.BeforePrep, gate.pass),
	}})
	do(s.tab, "set the size", chromedp.EmulateViewport(1360, 900))
	s.visit("/console/pipeline")
	s.seeIn("[data-actor=stage-schema-check]", "custom stage", "Messages", "Mailbox", "Busy", "Restarts")
	s.seeIn(".pipeline-members", "standalone")
	s.seeIn(".pipeline-diagnosis", "No bottleneck")
	before := eval[string](s.tab, actorPositions)

	gate.engaged.Store(true)
	s.keepWriting()
	s.seeIn(".pipeline-diagnosis", "Bottleneck: slow stage", "schema-check")
	s.seeIn("[data-actor=stage-schema-check]", "Bottleneck")
	s.await(`document.querySelectorAll("[data-bottleneck]").length === 1`)
	s.await(actorPositions + " === " + strconv.Quote(before))

	s.await(`(e => (e.focus(), document.activeElement === e))(document.querySelector("[data-actor=stage-schema-check]"))`)
	s.keys(kb.Enter)
	s.seeIn(".actor-explanation", "Runs the stage schema-check", "before-prep")
	s.await(`location.search === "?actor=stage-schema-check"`)
	s.keys(kb.Escape)
	s.await(`!document.querySelector(".actor-explanation")`)
	s.click("Show the supporting actors")
	s.seeIn("[data-actor=snapshotter]", "Messages")
}

func TestPipelineShowsASlowDisk(t *testing.T) {
	gate := newSlowGate()
	s := open(t, servertest.Options{
		Stages: []custom.Spec{stageCalling("schema-check", custom.BeforePrep, func() {})},
		Change: func(_ *servertest.Member, o *server.Options) { o.FS = gatedFS{o.FS, gate} },
	})
	gate.engaged.Store(true)
	s.keepWriting()
	s.visit("/console/pipeline")
	s.seeIn(".pipeline-diagnosis", "Bottleneck: slow disk")
	s.seeIn("[data-actor=sync]", "Bottleneck", "fsync")
	s.await(`document.querySelectorAll("[data-bottleneck]").length === 1`)
}

func TestPipelineShowsAFailureInTheSupervisionTree(t *testing.T) {
	var fail atomic.Bool
	s := open(t, servertest.Options{Panics: true, Stages: []custom.Spec{stageCalling("search-index", custom.BeforePrep, func() {
		if fail.Swap(false) {
			panic("the <b>index</b> is corrupt")
		}
	})}})
	c := s.connect()
	s.visit("/console/pipeline")
	s.seeIn(".supervision", "No restarts", "search-index")

	fail.Store(true)
	_, _ = c.Create(t.Context(), "/a", nil, client.Persistent) // the stage's policy decides the result
	s.seeIn(".supervision .supervised:has(.last-failure)", "search-index", "1 restart", "Last failure", "the <b>index</b> is corrupt")
	s.seeIn("[data-actor=stage-search-index] .actor-restarted", "1")
}

// reserver rejects writes to /config, and panics on writes to /boom.
type reserver struct{ env *custom.Env }

func (r reserver) Receive(ctx actor.Context) {
	batch, ok := ctx.Message().(*custom.Batch)
	if !ok {
		return
	}
	for i := range batch.Items {
		for _, change := range batch.Items[i].Changes() {
			switch change.Path {
			case "/config":
				batch.Items[i].Reject(messages.ErrNoAuth, "it is <b>reserved</b>")
			case "/boom":
				panic("my first bug")
			}
		}
	}
	r.env.Release(batch.Items...)
}

// TestPipelineEndsTheTour follows the last section of the manual page getting-started, starting on a follower.
func TestPipelineEndsTheTour(t *testing.T) {
	keep := custom.Spec{
		ID: "keep", Place: custom.BeforePrep, Policy: custom.Refuse,
		Actor: func(env *custom.Env) (actor.Actor, error) { return reserver{env}, nil },
	}
	s := open(t, servertest.Options{Voters: 3, Panics: true, Stages: []custom.Spec{keep}})
	if _, err := s.connect().Create(t.Context(), "/config", nil, client.Persistent); err == nil {
		t.Fatal("the stage accepted the write")
	}
	s.visit(fmt.Sprintf("/console/pipeline?member=%d", s.Leader().ID%3+1))
	s.seeIn(".leader-stages", "keep")
	s.click("keep")
	s.seeIn("[data-actor=stage-keep]", "1 rejected")
	s.seeIn(".actor-explanation", "Last rejection", "/config: it is <b>reserved</b>")
	s.await(`!document.querySelector(".leader-stages")`)

	if _, err := s.connect().Create(t.Context(), "/boom", nil, client.Persistent); err == nil {
		t.Fatal("the write succeeded despite the panic")
	}
	s.seeIn(".supervision", "panic: my first bug", "1 restart since")
}

// TestPipelineStopsPolling replaces the page's timers, so that it can run a refresh and check that the refresh sends no request.
func TestPipelineStopsPolling(t *testing.T) {
	s := open(t, servertest.Options{})
	s.visit("/console/locks")
	eval[bool](s.tab, `{
		const [realFetch, realSet, realClear] = [fetch, setTimeout, clearTimeout];
		window.requests = 0;
		window.timers = new Map();
		window.fetch = (address, options) => (String(address).includes("/api/actors") && requests++, realFetch(address, options));
		window.setTimeout = (f, ms) => {
			if (ms !== 1000) return realSet(f, ms);
			const id = realSet(() => {});
			timers.set(id, f);
			return id;
		};
		window.clearTimeout = id => (timers.delete(id), realClear(id));
		window.refresh = () => {
			const [before, due] = [requests, [...timers.values()]];
			timers.clear();
			due.forEach(f => f());
			return requests - before;
		};
		true }`)
	expect := func(when string, want int) {
		t.Helper()
		s.await("timers.size > 0")
		if got := eval[int](s.tab, "refresh()"); got != want {
			t.Fatalf("%s: a refresh sent %d requests, want %d", when, got, want)
		}
	}
	s.click("Pipeline")
	s.see("Supervision tree")
	expect("live", 1)
	s.click("Pause")
	s.see("Paused at")
	expect("paused", 0)
	s.click("Resume")
	s.see("Live")
	expect("resumed", 1)
	eval[bool](s.tab, `(Object.defineProperty(document, "hidden", {value: true, configurable: true}), true)`)
	expect("hidden", 0)
	eval[bool](s.tab, `delete document.hidden`)
	expect("visible again", 1)
	s.await("timers.size > 0")
	s.click("Locks")
	s.await(`!document.querySelector(".pipeline") && timers.size === 0`)
}

// wellDrawn is true if the cards are on the screen and do not overlap, and if no arrow passes through a card.
const wellDrawn = `(() => {
	const cards = [...document.querySelectorAll(".flow .actor")].map(e => e.getBoundingClientRect());
	const overlap = (a, b) => a.left < b.right - 1 && b.left < a.right - 1 && a.top < b.bottom - 1 && b.top < a.bottom - 1;
	const origin = document.querySelector(".flow svg").getBoundingClientRect();
	const points = [...document.querySelectorAll(".arrow > path")].flatMap(path =>
		Array.from({length: path.getTotalLength() / 40 + 1}, (_, i) => path.getPointAtLength(40 * i)));
	const dots = points.map(p => new DOMRect(origin.x + p.x, origin.y + p.y));
	return dots.length > 0 && document.documentElement.scrollWidth <= innerWidth &&
		cards.every(a => a.left >= 0 && a.right <= innerWidth && ![...cards, ...dots].some(b => a !== b && overlap(a, b)));
})()`

// manyStages returns ten stages with long names, two at each hook point.
func manyStages() (stages []custom.Spec) {
	places := []stage.Place{custom.BeforeRequest, custom.BeforePrep, custom.BeforeProposal, custom.AfterCommit, custom.BeforeReply}
	for i := range 10 {
		id := fmt.Sprintf("rule-%d%s", i, strings.Repeat("-of-the-billing-team", i%4))
		stages = append(stages, stageCalling(id, places[i/2], func() {}))
	}
	return stages
}

func TestPipelineOfEachRole(t *testing.T) {
	s := open(t, servertest.Options{Voters: 3, Observers: 1, Stages: manyStages()})
	leader := s.Leader().ID
	for _, member := range []struct {
		id          int
		role, actor string
	}{{leader, "leader", "learnerhandler-4"}, {leader%3 + 1, "follower", "learner"}, {4, "observer", "learner"}} {
		s.visit(fmt.Sprintf("/console/pipeline?member=%d", member.id))
		s.seeIn(".pipeline-members [aria-current]", fmt.Sprintf("Server %d", member.id), member.role)
		s.seeIn("[data-actor="+member.actor+"]", "Messages")
		for _, width := range []int64{1360, 800, 390} {
			do(s.tab, "set the size", chromedp.EmulateViewport(width, 900))
			s.await(wellDrawn)
		}
		s.await(`[...document.querySelectorAll(".flow .actor")].map(e => e.getBoundingClientRect().top).every((y, i, all) => !i || y > all[i-1])`)
	}

	s.Members[1].Stop()
	s.Members[2].Stop()
	s.await(`(document.querySelector(".pipeline-members a[href$='=2']").click(), true)`)
	s.seeIn(".pipeline-diagnosis", "No data")
	s.seeIn(".pipeline-members [aria-current]", "Server 2", "Unreachable")
	s.await(`(document.querySelector(".pipeline-members a[href$='=1']").click(), true)`)
	s.seeIn(".pipeline-diagnosis", "No leader")
	s.seeIn(".supervision", "election")
}
