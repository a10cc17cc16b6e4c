package status

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// describe computes the description of a server's actors. Its failure messages are not redacted.
func (w actorWindow) describe() *Actors {
	now := w.last()
	a := &Actors{Member: now.self, State: now.state, WindowSeconds: w.length().Seconds(), Nodes: []ActorNode{}, Edges: now.edges()}
	a.LatencyUs = new(now.latency.minus(w.first().latency).mean(time.Microsecond).Microseconds())
	steps := stepsOf(a.Edges)
	for _, id := range slices.Sorted(maps.Keys(now.actors)) {
		if now.actors[id].Count > 0 && id != nodeConnection {
			a.Nodes = append(a.Nodes, w.node(id))
		}
	}
	a.Nodes = append(a.Nodes, w.node(nodeConnection)) // listed even if there is none
	for i := range a.Nodes {
		n := &a.Nodes[i]
		if n.Step = steps[n.ID]; n.Step == 0 && n.ID != nodeConnection {
			n.Step, n.Kind = -1, kindSupport
		} else if w.inOneCall(n.ID) > 0 && !n.Group && now.serving {
			n.State = stageStuck
		}
	}
	slices.SortStableFunc(a.Nodes, func(x, y ActorNode) int { return cmp.Compare(uint(x.Step), uint(y.Step)) }) // -1 comes last
	a.Bottleneck = w.bottleneck(a.Nodes)
	a.Tree = now.supervision(a.Nodes)
	return a
}

// edges returns the paths of requests between the running actors. An edge that is not Back never precedes an edge to its source.
func (s *actorSample) edges() []ActorEdge {
	edges := []ActorEdge{}
	runs := func(id string) bool { return id == nodeConnection || s.actors[id].Count > 0 }
	connect := func(from, to, label string, back bool) {
		if runs(from) && runs(to) {
			edges = append(edges, ActorEdge{From: from, To: to, Label: label, Back: back})
		}
	}
	// through leads from one actor through the stages at a hook point to another actor.
	through := func(from string, place custom.Place, to, label string) {
		for _, id := range s.stagesAt(place) {
			connect(from, id, label, false)
			from = id
		}
		connect(from, to, label, to == nodeConnection)
	}
	through(nodeConnection, custom.BeforeRequest, nodeRequest, "requests")
	through(nodeRequest, custom.BeforePrep, nodePrep, "writes")
	switch {
	case runs(nodeProposal):
		through(nodePrep, custom.BeforeProposal, nodeProposal, "proposals")
		connect(nodeProposal, nodeSync, "proposals", false)
		connect(nodeProposal, nodeLeader, "proposals", false)
		connect(nodeSync, nodeLeader, "acks", false)
		for _, l := range s.leading.Learners {
			handler := nodeID(kindHandler, l.ID)
			connect(nodeLeader, handler, "proposals", false)
			if !l.Observer {
				connect(handler, nodeLeader, "acks", true)
			}
			connect(handler, append(s.stagesAt(custom.BeforePrep), nodePrep)[0], "writes", true)
		}
		connect(nodeLeader, nodeCommit, "commits", false)
	case runs(nodePrep):
		through(nodePrep, custom.BeforeProposal, nodeSync, "proposals")
		connect(nodeSync, nodeCommit, "commits", false)
	case s.state != ReadOnly:
		upstream := nodeLearner
		if !runs(upstream) {
			upstream = nodeZooKeeper
		}
		connect(nodeRequest, upstream, "writes", false)
		connect(upstream, nodeSync, "proposals", false)
		if s.state == Follower {
			connect(nodeSync, upstream, "acks", true)
		}
		connect(upstream, nodeCommit, "commits", false)
	}
	connect(nodeRequest, nodeCommit, "requests", false)
	connect(nodeCommit, nodeFinal, "requests", false)
	through(nodeFinal, custom.BeforeReply, nodeConnection, "replies")
	for _, id := range s.stagesAt(custom.AfterCommit) {
		connect(nodeFinal, id, "commits", false)
	}
	return edges
}

// stagesAt returns the node ids of the stages at a hook point that have a wrapper in the current role.
func (s *actorSample) stagesAt(place custom.Place) (ids []string) {
	for i := range s.stages {
		if id := wrapperPrefix + s.stages[i].ID; s.stages[i].Place == place.String() && s.actors[id].Count > 0 {
			ids = append(ids, id)
		}
	}
	return ids
}

// stage returns the stage that a node runs, or nil.
func (s *actorSample) stage(node string) *stageSample {
	if i := slices.IndexFunc(s.stages, func(one stageSample) bool { return wrapperPrefix+one.ID == node }); i >= 0 {
		return &s.stages[i]
	}
	return nil
}

// stepsOf returns the length of the longest path to each node.
func stepsOf(edges []ActorEdge) map[string]int {
	steps := map[string]int{}
	for _, e := range edges {
		if !e.Back {
			steps[e.To] = max(steps[e.To], steps[e.From]+1)
		}
	}
	return steps
}

// node returns the measurements of the actors with the given id.
func (w actorWindow) node(id string) ActorNode {
	then, now := w.first(), w.last()
	a := now.actors[id]
	k := describeKind(cmp.Or(a.Kind, id))
	n := ActorNode{
		ID: id, Label: k.label, About: k.about, Kind: k.kind, Group: k.group, Count: a.Count, State: stageUp,
		Loop: cmp.Or(a.Loop, "connections"), PerSecond: w.rate(a.Handled - then.actors[id].Handled), Mailbox: a.Mailbox, Waiting: a.Waiting,
		Busy: w.busy(id),
	}
	n.Restarts, n.LastFailure = now.failures(&a)
	if count, ok := now.requests[id]; ok {
		n.RequestsPerSecond = new(w.rate(count - then.requests[id]))
	}
	switch {
	case id == nodeConnection && now.outstanding > 0:
		n.Detail = fmt.Sprintf("%d unanswered", now.outstanding)
	case id == nodePrep:
		n.Waiting = max(n.Waiting, w.queued(now.prepQueue.minus(then.prepQueue)))
	case id == nodeSync:
		n.Waiting = max(n.Waiting, w.queued(now.logged.minus(then.logged)))
		if fsync := now.fsync.minus(then.fsync); fsync.count > 0 {
			n.Detail = "fsync " + brief(fsync.mean(time.Microsecond))
		}
	case id == nodeLeader:
		n.Waiting += missing(now.leading.Committed, now.leading.Proposed)
	case id == nodeLearner:
		writes := now.writes.minus(then.writes)
		if n.Peer, n.Waiting = now.leader, max(n.Waiting, w.queued(writes)); writes.count > 0 {
			n.Detail = "write " + brief(writes.mean(time.Microsecond))
		}
	case a.Kind == kindHandler:
		w.addLearner(&n, a.Member)
	case now.stage(id) != nil:
		w.addStage(&n)
	}
	return n
}

func (w actorWindow) addLearner(n *ActorNode, member messages.ServerID) {
	n.Peer, n.Label = member, fmt.Sprintf("server %d", member)
	l, ok := w.last().learner(member)
	switch {
	case !ok || !l.Synced:
		n.Detail = "synchronizing"
	case l.Observer:
		n.Detail = "observer"
	default:
		acks := w.acks(member)
		n.Waiting, n.RequestsPerSecond = missing(l.Acked, w.last().leading.Proposed), new(w.rate(acks.count))
		if acks.count > 0 {
			n.Detail = "ack " + brief(max(acks.mean(time.Millisecond)-w.beforeBroadcast(), 0))
		}
	}
}

// acks returns the acknowledgments of a member within the window.
func (w actorWindow) acks(member messages.ServerID) total {
	key := strconv.Itoa(int(member))
	return w.last().acks[key].minus(w.first().acks[key])
}

// stageWork is what a stage has done within a window.
type stageWork struct {
	items, calls     int64
	inCalls, holding float64       // shares of the window
	call, hold       time.Duration // the average duration of a call, and the average time that an item is held between calls
}

func (w actorWindow) stageWork(node string) stageWork {
	then, now := w.first().stage(node), w.last().stage(node)
	callUs := max(now.load.CallUs-then.load.CallUs, min(now.load.InCallUs, w.length().Microseconds()))
	work := stageWork{
		items: now.shown - then.shown, calls: now.load.Calls - then.load.Calls,
		inCalls: w.share(callUs), holding: w.share(now.load.HeldUs - then.load.HeldUs),
	}
	work.call = total{callUs, work.calls}.mean(time.Microsecond)
	work.hold = total{now.load.ItemUs - then.load.ItemUs, max(work.items, int64(now.load.Waiting))}.mean(time.Microsecond)
	return work
}

// addStage adds the work of a stage to that of its wrapper, which never waits for the stage.
func (w actorWindow) addStage(n *ActorNode) {
	s, work := w.last().stage(n.ID), w.stageWork(n.ID)
	n.Place, n.State, n.About = s.Place, s.State, fmt.Sprintf("Runs the stage %s at the hook point %s.", s.ID, s.Place)
	n.RequestsPerSecond, n.Busy = new(w.rate(work.items)), max(n.Busy, work.inCalls, work.holding)
	n.Waiting += int64(s.load.Waiting)
	n.Rejected = s.rejected
	if len(s.latest) > 0 {
		r := s.latest[0]
		request := strings.TrimSpace(r.Op.String() + " " + r.Path)
		n.LastRejection = &ActorFailure{At: time.UnixMilli(r.TimeMs).UTC(), Message: request + ": " + cmp.Or(r.Reason, r.Code.Error())}
	}
	if s.State == stageStuck || micros(s.load.InCallUs) >= minWindow {
		n.State, n.Busy = stageStuck, 1
	}
	if s.Place == custom.Service.String() {
		n.About = fmt.Sprintf("Runs the stage %s, a service without a hook point.", s.ID)
	}
	if s.Consumer != nil {
		n.Kind, n.Waiting = kindConsumer, s.Consumer.Lag
		n.About = fmt.Sprintf("Passes committed transactions to the durable consumer %s.", s.ID)
	}
	switch {
	case s.Consumer != nil && s.Consumer.Failing:
		n.Detail = "retrying"
	case work.hold > work.call:
		n.Detail = "holds " + brief(work.hold)
	case work.calls > 0:
		n.Detail = "call " + brief(work.call)
	}
}

// failures returns the number of failures of a kind of actor, and the last one. For a wrapper they include those of its stage.
func (s *actorSample) failures(a *engine.ActorInfo) (int64, *ActorFailure) {
	count, text, ms := a.Failures, a.LastFailure, a.LastFailureMs
	if stage := s.stage(a.Kind); stage != nil && stage.Failures > 0 {
		if count += stage.Failures; stage.ordered {
			count = max(a.Failures, stage.Failures)
		}
		if stage.failureMs >= ms {
			text, ms = stage.failure, stage.failureMs
		}
	}
	if count == 0 {
		return 0, nil
	}
	return count, &ActorFailure{At: time.UnixMilli(ms).UTC(), Message: text}
}

// supervision returns the supervision tree. A user's actors have no parent in the engine, and are listed under the wrapper that restarts
// them.
func (s *actorSample) supervision(nodes []ActorNode) []ActorTree {
	roots, users := []engine.ActorInfo{}, map[string][]engine.ActorInfo{}
	for _, a := range s.tree {
		if id, ok := strings.CutPrefix(a.Kind, userPrefix); ok {
			wrapper := wrapperPrefix + strings.TrimSuffix(id, childrenSuffix)
			users[wrapper] = append(users[wrapper], a)
		} else {
			roots = append(roots, a)
		}
	}
	position := func(id string) int { return slices.IndexFunc(nodes, func(n ActorNode) bool { return n.ID == id }) }
	var convert func([]engine.ActorInfo) []ActorTree
	convert = func(list []engine.ActorInfo) []ActorTree {
		trees := []ActorTree{}
		for _, a := range list {
			k := describeKind(a.Kind)
			t := ActorTree{Name: k.label, Count: a.Count, OnFailure: k.onFailure, Children: convert(slices.Concat(a.Children, users[a.Kind]))}
			if id := nodeID(a.Kind, a.Member); position(id) >= 0 {
				t.Node = id
			}
			if a.Member != 0 {
				t.Name += fmt.Sprintf(" for server %d", a.Member)
			}
			if s.stage(a.Kind) != nil {
				t.Name = "stage " + t.Name
			}
			if stage := s.stage(strings.Replace(a.Kind, userPrefix, wrapperPrefix, 1)); stage != nil && stage.ordered {
				t.OnFailure = orderedStageFails
			}
			if t.Restarts, t.LastFailure = s.failures(&a); t.Count > 0 || t.Restarts > 0 || len(t.Children) > 0 {
				trees = append(trees, t)
			}
		}
		slices.SortStableFunc(trees, func(x, y ActorTree) int { return cmp.Compare(uint(position(x.Node)), uint(position(y.Node))) })
		return trees
	}
	trees := convert(roots)
	// The role actor and the listeners come before the background tasks, which have no children.
	slices.SortStableFunc(trees, func(x, y ActorTree) int { return cmp.Compare(len(y.Children), len(x.Children)) })
	return trees
}

// brief formats a measured duration with about two significant digits.
func brief(d time.Duration) string {
	ms := float64(d) / float64(time.Millisecond)
	switch {
	case d >= time.Second:
		return fmt.Sprintf("%.1f s", d.Seconds())
	case ms >= 10:
		return fmt.Sprintf("%.0f ms", ms)
	case ms >= 0.1:
		return fmt.Sprintf("%.1f ms", ms)
	}
	return "<0.1 ms"
}
