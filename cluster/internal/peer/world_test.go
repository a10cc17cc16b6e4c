package peer

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// world stands in for the peer actor, its children, the disk and the clock. It panics if the machine breaks an invariant of doc.go.
type world struct {
	facts
	m     *Machine
	print func(topic, text string) // nil if the effects are not printed

	mailbox  []Event
	timers   []timer
	holds    map[string]bool    // the names of the effects that get no response yet
	held     []response         // oldest first
	failures map[string][]error // the outcomes of the next effects with a name

	operation Operation // the one in progress, or nil
	written   Task      // the last task, if it has succeeded
	role      *fakeRole // the newest one; never nil
	pipeline  int       // the generation in which the running pipeline started, or 0
	// open is the state whose log is open, and lent is true while a learner or a pipeline owns it.
	open           *persistence.Recovered
	lent           bool
	view, outdated int
	stopped        bool
	lapsed         bool

	status      Status
	credentials messages.Credentials
	barred      string
}

type timer struct {
	dueUs int64
	event Event
}

type response struct {
	name string
	send func()
}

// fakeRole is what the world knows of a leader or learner actor.
type fakeRole struct {
	generation                int
	leads, runs               bool
	data                      *persistence.Recovered // a learner's, unless it joins in place
	active, serves, finishing bool                   // it has sent its …Active event, has received PipelineReady, has received Finish
}

func newWorld(f facts) *world {
	return &world{facts: f, m: New(f.Config), holds: map[string]bool{}, failures: map[string][]error{}, role: &fakeRole{}}
}

func require(holds bool, invariant string) {
	if !holds {
		panic("broken invariant: " + invariant)
	}
}

// deliver passes an event to the machine, and then all events that follow from it immediately.
func (w *world) deliver(event Event) {
	w.post(event)
	w.run()
}

func (w *world) post(event Event) { w.mailbox = append(w.mailbox, event) }

func (w *world) run() {
	for steps := 0; len(w.mailbox) > 0; steps++ {
		require(steps < 1000, "the machine comes to rest")
		event := w.mailbox[0]
		w.mailbox = w.mailbox[1:]
		w.step(event)
	}
}

func (w *world) step(event Event) {
	switch e := event.(type) {
	case Done, Stopped:
		w.operation = nil
	case nextEvent:
		require(w.operation == nil, "postponed events wait for the operation in progress")
	case LeaderLost:
		w.outdated = max(w.outdated, e.Generation)
	case LeaseLapsed:
		w.lapsed = true
	case LeaseRenewed:
		w.lapsed = false
	case DataOutdated:
		if e.Outdated {
			w.outdated = max(w.outdated, e.Generation)
		} else {
			w.outdated = min(w.outdated, e.Generation-1)
		}
	}
	was := w.m.state
	for _, effect := range w.m.Step(w.Inputs, event) {
		if w.print != nil {
			w.show(effect)
		}
		w.perform(effect)
	}
	if w.print != nil && nameOf(was) != nameOf(w.m.state) {
		w.print("state", nameOf(was)+" -> "+nameOf(w.m.state))
	}
	require(w.view == 0 || w.view > w.outdated, "outdated data has no view")
	_, readsOnly := w.m.state.(*readOnly)
	require(w.view == 0 || !w.lapsed || readsOnly, "a lapsed lease has no view")
	require(w.view == 0 || !w.stopped, "a server that stops has no view")
}

// pass advances the clock, and fires the timers that become due.
func (w *world) pass(d time.Duration) {
	end := w.NowUs + d.Microseconds()
	for len(w.timers) > 0 && w.timers[0].dueUs <= end {
		next := w.timers[0]
		w.timers, w.NowUs = w.timers[1:], next.dueUs
		w.deliver(next.event)
	}
	w.NowUs = end
}

// respond calls send with the outcome that is planned for an effect, immediately unless such effects are held.
func (w *world) respond(name string, send func(error)) {
	r := response{name, func() {
		var err error
		if planned := w.failures[name]; len(planned) > 0 {
			err, w.failures[name] = planned[0], planned[1:]
		}
		if err != nil && w.print != nil {
			w.print("fault", name+" fails")
		}
		send(err)
	}}
	if w.holds[name] {
		w.held = append(w.held, r)
		return
	}
	r.send()
}

func (w *world) release(name string) {
	delete(w.holds, name)
	if i := slices.IndexFunc(w.held, func(r response) bool { return r.name == name }); i >= 0 {
		r := w.held[i]
		w.held = slices.Delete(w.held, i, i+1)
		r.send()
	}
}

func (w *world) cancel(names ...string) {
	w.held = slices.DeleteFunc(w.held, func(r response) bool { return slices.Contains(names, r.name) })
}

func (w *world) perform(effect Effect) {
	if op, ok := effect.(Operation); ok {
		require(w.operation == nil, "at most one operation is in progress")
		w.operation = op
	}
	switch e := effect.(type) {
	case Send:
		w.send(e)
	case After:
		w.timers = append(w.timers, timer{w.NowUs + e.Delay.Microseconds(), e.Event})
		slices.SortStableFunc(w.timers, func(a, b timer) int { return int(a.dueUs - b.dueUs) })
	case Answer:
		e.To(e.Err)
	case Disk:
		require(e.Data == nil || (e.Data == w.open && !w.lent), "a task gets only data that has no other owner")
		w.respond(nameOf(e.Task), func(err error) { w.post(w.runTask(e, err)) })
	case StartElection, SwitchPipeline:
		w.respond(nameOf(e), w.done)
	case StartPipeline:
		require(w.pipeline == 0 && w.open != nil && !w.lent, "a pipeline starts from data that has no other owner")
		w.pipeline, w.lent, w.Applied = e.Generation, e.Env.Recovery != nil, e.Env.Tree.LastZxid()
		w.respond(nameOf(e), w.done)
	case StartLeader:
		w.startRole(&fakeRole{generation: e.Generation, leads: true}, e.InPlace)
	case StartLearner:
		w.startRole(&fakeRole{generation: e.Generation, data: e.Start.State}, e.InPlace)
	case StopRoleActor:
		if w.pipeline == 0 { // after a restore, the machine does not wait for the leader actor
			w.role.runs = false
		}
	case StopChildren:
		w.cancel("StopChildren", "Quiesce", "QueryTail", "CatchUp")
		w.respond("StopChildren", func(error) { w.childrenStop(e) })
	case SetView:
		require(e.Generation == 0 || w.pipeline != 0, "a view has a pipeline")
		w.view = e.Generation
	case ShowFollowing:
		w.ZooKeeper = e.Status
	case ShowStatus:
		w.status = e.Status
	case ShowCredentials:
		w.credentials, w.barred = *e.Credentials, e.Barred
	}
}

// done reports the outcome of an operation that the peer actor performs itself, which precedes all other events.
func (w *world) done(err error) { w.mailbox = slices.Insert(w.mailbox, 0, Event(Done{Err: err})) }

func (w *world) startRole(r *fakeRole, inPlace bool) {
	require(!w.role.runs && inPlace == (w.pipeline != 0), "the actors of a role have stopped before the next role starts")
	require(r.generation > w.role.generation, "a generation is never reused")
	require(inPlace || (w.open != nil && !w.lent), "a role starts from data that has no other owner")
	w.role, r.runs, w.lent = r, true, inPlace || !r.leads
}

func (w *world) childrenStop(e StopChildren) {
	if e.Which != AllStages && w.role.runs {
		w.role.runs = false
		w.post(RoleActorEnded{})
	}
	if e.Which != RoleStages {
		require(w.view == 0, "the view is withdrawn before its pipeline stops")
		w.pipeline = 0
		if w.lent {
			w.open, w.lent = nil, false
		}
	}
	w.post(e.Then)
}

func (w *world) send(e Send) {
	switch m := e.Message.(type) {
	case stage.Quiesce, stage.CatchUp:
		require(w.pipeline != 0, "only a running stage gets messages")
		w.respond(nameOf(m), func(error) { w.post(stage.Quiet{}) })
	case stage.QueryTail:
		w.respond(nameOf(m), func(err error) { w.post(stage.Tail{Items: w.Tail, Err: err}) })
	case zab.PipelineReady:
		w.role.serves = true
	case zab.Finish:
		w.role.finishing = true
	case *zab.EpochSaved:
		require(w.written == Task(WriteEpoch{m.File, m.Epoch}), "an epoch is durable before it is acknowledged")
	case *messages.RosterAck:
		_, ok := w.written.(WriteIdentity)
		require(ok, "a roster is durable before it is acknowledged")
	case *zab.MembersSaved:
		task, ok := w.written.(WriteMembership)
		ok = ok && (m.Version == 0 || task.Kept.Proposed.Version == m.Version)
		require(ok, "a membership is durable before it is acknowledged")
	}
	if e.To == Self {
		w.respond(nameOf(e.Message), func(error) { w.post(e.Message) })
	}
}

var targetTopics = []string{
	Self: "self", Election: "election", RoleActor: "role", LeaderLink: "link", ZooKeeperLink: "zookeeper", Listeners: "clients",
	RequestStage: "request", CommitStage: "commit", SyncStage: "sync",
}

// show prints an effect that has not been performed yet.
func (w *world) show(effect Effect) {
	switch e := effect.(type) {
	case Answer: // the request's callback prints it
	case Send:
		if e.Message != Event(nextEvent{}) {
			w.print(targetTopics[e.To], describe(e.Message))
		}
	case After:
		w.print("timer", fmt.Sprintf("%s in %v", nameOf(e.Event), e.Delay))
	case Disk:
		w.print("disk", w.describeTask(e.Task))
	case StartElection:
		w.print("election", describe(e))
	case StartLeader, StartLearner, RefuseLearners, StopRoleActor:
		w.print("role", describe(e))
	case StopChildren:
		w.print("actors", "StopChildren "+[]string{"AllChildren", "AllStages", "RoleStages"}[e.Which])
	case StartPipeline, SwitchPipeline, DeposeStages, KeepLog:
		w.print("actors", describe(e))
	case SetView:
		w.print("clients", fmt.Sprint("SetView ", e.Generation))
	case AdmitClients, RejectClients, SuspendClients, Ready, Lagging:
		w.print("clients", describe(e))
	case UpdatePorts, ResolveNames:
		w.print("ports", describe(e))
	case ShowStatus:
		w.print("status", changes(w.status, e.Status))
	case ShowCredentials:
		w.print("credentials", strings.TrimSpace(changes(w.credentials, *e.Credentials)+
			marker(e.Barred != w.barred, " Barred"+marker(e.Barred == "", "=no"))))
	case ShowFollowing, ShowRefusal:
		w.print("board", describe(e))
	case Measure:
		names := []string{"ElectionTime", "UnavailableTime", "LeaderUnavailableTime", "PipelineRebuilds", "OtherHistory", "DiskFull"}
		w.print("metric", fmt.Sprint(names[e.Metric], " ", e.Value))
	case Log:
		text := shorten(e.Message)
		for pair := range slices.Chunk(e.Fields, 2) {
			text += fmt.Sprintf(" %s=%s", pair[0], format(pair[1]))
		}
		w.print([]string{"info", "warn", "error"}[e.Level], text)
	case PrepareEpochs:
		w.print("disk", describe(e))
	case Unexpected:
		w.print("unexpected", nameOf(e.Event))
	default:
		w.print("server", describe(e))
	}
}
