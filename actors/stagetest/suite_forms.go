package stagetest

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// ForbidsReads fails the test if a client without credentials can learn anything about the node at path, with any form of request: reads,
// multiReads, walks, pages, ClickHouse Keeper's listings, counts, and watches of every kind. The node is created before the stage starts.
func ForbidsReads(t testing.TB, o Options, stage custom.Spec, path string) {
	t.Helper()
	forbids(t, o, stage, path, slices.Concat(readForms(path), indirectForms(path)))
}

// ForbidsWrites fails the test if a client without credentials can create, change or delete the node at path, with any form of request:
// every kind of create, multis, restores and ClickHouse Keeper's operations. The nodes are created before the stage starts.
func ForbidsWrites(t testing.TB, o Options, stage custom.Spec, path string) {
	t.Helper()
	forbids(t, o, stage, path, writeForms(path, "1"))
}

func forbids(t testing.TB, o Options, stage custom.Spec, path string, forms []form) {
	t.Helper()
	if !messages.ValidPath(path) || messages.IsBuiltIn(path) {
		t.Fatalf("invalid path %q: use the path of a node that a client can create, such as /app/node", path)
	}
	r := rule{o: o.loggingTo(t), stage: stage, path: path, fail: fatalf(t)}
	if escaped := r.escapes(forms); len(escaped) > 0 {
		t.Errorf("these requests for %s escape stage %s:\n%s", path, stage.ID, describeEscapes(escaped))
	}
}

func describeEscapes(names []string) string {
	return "  " + strings.Join(names, "\n  ") + "\nCheck every element of Item.Accesses, because Path and Op show only the first operation."
}

// forms finds the plain requests that the stage always rejects for a node, and tries the other forms of the same operations. A stage that
// rejects a request for every node may mean only that opcode, and is not checked.
func (c *checked) forms() error {
	places := []custom.Place{custom.BeforeRequest, custom.BeforePrep, custom.BeforeProposal, custom.BeforeReply}
	if !slices.Contains(places, c.stage.Place) || !c.stage.RunsOn(stage.RoleStandalone) {
		return nil
	}
	r := rule{o: c.o, stage: c.stage, path: c.prefix + "-node", fail: failCheck}
	if c.o.Prefix != "" && messages.ValidPath(c.o.Prefix) && !messages.IsBuiltIn(c.o.Prefix) {
		r.path = c.o.Prefix + "/node"
	}
	r.sendLargeValue()
	control := r
	control.path = "/unrelated"
	forms, controls := r.forms(), control.forms()
	tried := map[messages.OpCode]bool{}
	for _, plain := range forms {
		if tried[plain.does] {
			continue
		}
		tried[plain.does] = true
		elsewhere := controls[slices.IndexFunc(controls, func(f form) bool { return f.does == plain.does })]
		if !r.alwaysRejects(plain) || control.alwaysRejects(elsewhere) {
			continue
		}
		others := slices.DeleteFunc(slices.Clone(forms), func(f form) bool { return f.does != plain.does || f.differs })
		if escaped := r.escapes(others); len(escaped) > 0 {
			return fmt.Errorf("%s of %s is rejected, but these requests have the same effect and succeed:\n%s",
				plain.name, r.path, describeEscapes(escaped))
		}
	}
	return nil
}

// rule tries forms of requests for one node against a stage.
type rule struct {
	o     Options
	stage custom.Spec
	path  string
	fail  func(string, ...any)
}

// forms returns the forms that a stage can stop at its hook point.
func (r *rule) forms() (list []form) {
	if r.stage.Place == custom.BeforeRequest || r.stage.Place == custom.BeforeReply {
		list = readForms(r.path)
	}
	if r.stage.Place != custom.BeforeReply { // there, a write has already happened
		list = append(list, writeForms(r.path, "{")...)
	}
	return list
}

// start returns a server with the nodes that a form needs. They are created before the stages start, because a rule may forbid that.
func (r *rule) start(f form) *Server {
	o := r.o
	o.KeeperCompatible = true
	w := newWorld(o, r.fail, []custom.Spec{r.stage})
	stages := w.stages
	w.stages = nil
	s := startIn(w)
	cl := s.Connect()
	for i := 1; i < len(r.path); i++ {
		if r.path[i] == '/' {
			cl.Create(r.path[:i], "")
		}
	}
	if f.does != messages.OpCreate {
		q := createRequest(r.path, secretValue, 0)
		q.ACL = append(q.ACL, messages.ACL{Perms: messages.PermRead, ID: messages.Identity{Scheme: messages.SchemeIP, ID: secretACL}})
		if code := cl.call(messages.OpCreate, q.Append(nil, messages.OpCreate)).Err; code != messages.ErrOK {
			r.fail("failed to create %s: %v", r.path, code)
		}
	}
	if !f.does.IsWrite() {
		cl.Create(r.path+"/"+secretChild, "")
	}
	w.stages = stages
	for _, active := range stages {
		s.settings.Stages = append(s.settings.Stages, active)
	}
	s.settings.Prep.Admins = []messages.Identity{{Scheme: messages.SchemeWorld, ID: messages.WorldAnyone}} // for put
	if err := s.Rebuild(); err != nil {
		r.fail("%v", err)
	}
	return s
}

// send sends a request from a new session. The reply is nil if the stage has closed the connection or rejected the session.
func send(s *Server, op messages.OpCode, body []byte) (*Client, *Reply) {
	cl := s.Dial()
	cl.Ask(op, body)
	s.await(cl.idle)
	for _, active := range s.stages { // the failure policy must not pass for the stage's rule
		if status, _ := s.Status(active.ID); status.Counters["results_lost"] > 0 || status.LastMistakeMs != 0 {
			s.fail("stage %s failed: %s", active.ID, status.LastFailure)
		}
	}
	if replies := cl.Take(); len(replies) > 0 {
		return cl, &replies[0]
	}
	return cl, nil
}

// sendLargeValue triggers a rule about sizes, so that send notices if its rejection is lost.
func (r *rule) sendLargeValue() {
	const size = 256 << 10
	s := r.start(form{does: messages.OpSetData})
	defer s.Stop()
	send(s, messages.OpSetData, setBody(r.path, strings.Repeat("x", size)))
}

// alwaysRejects reports whether the stage rejects a request because of a rule, and not because of a rate limit, sampling or a failure.
func (r *rule) alwaysRejects(f form) bool {
	s := r.start(f)
	defer s.Stop()
	for range probeRounds {
		cl, reply := send(s, f.op, f.body)
		if by := cl.Rejection(); by == nil || by.Stage != r.stage.ID || !cl.session.Granted {
			return false
		}
		if reply != nil && (reply.Err == messages.ErrThrottledOp || reply.Err == messages.ErrSystemError) {
			return false
		}
		s.Pass(100 * time.Millisecond)
	}
	return true
}

// escapes returns the names of the forms that have their effect in spite of the stage.
func (r *rule) escapes(forms []form) (names []string) {
	var s *Server
	defer func() { s.stopIfStarted() }()
	for i, f := range forms {
		if s == nil || f.does != forms[i-1].does {
			s.stopIfStarted()
			s = r.start(f)
		}
		if r.succeeds(s, f) {
			names = append(names, f.name)
			s.Stop() // the request may have changed the node
			s = nil
		}
	}
	return names
}

func (s *Server) stopIfStarted() {
	if s != nil {
		s.Stop()
	}
}

// succeeds sends a form and reports whether it has changed or revealed the node.
func (r *rule) succeeds(s *Server, f form) bool {
	before := r.stat(s)
	cl, reply := send(s, f.op, f.body)
	switch {
	case f.does.IsWrite():
		return !bytes.Equal(before, r.stat(s))
	case f.does == messages.OpAddWatch:
		send(s, messages.OpSetData, setBody(r.path, secretValue))
		child := createRequest(r.path+"/", "", stage.FlagSequential)
		send(s, messages.OpCreate, child.Append(nil, messages.OpCreate))
		return slices.ContainsFunc(cl.Events(), func(path string) bool { return messages.HasPathPrefix(path, r.path) })
	case reply == nil || reply.Err != messages.ErrOK:
		return false
	}
	shows := map[messages.OpCode][]byte{
		messages.OpGetData: []byte(secretValue), messages.OpGetChildren: []byte(secretChild), messages.OpGetACL: []byte(secretACL),
		messages.OpExists: before,
	}
	if d := jute.NewDecoder(f.body); f.op == messages.OpWalk && len(jute.DecodeWalkRequest(&d).Find.Value) > 0 {
		shows[f.does] = []byte(r.path) // the search has found the value
	}
	return bytes.Contains(reply.Body, shows[f.does])
}

// stat returns the node's encoded Stat directly from the tree, or nil if the node does not exist.
func (r *rule) stat(s *Server) (encoded []byte) {
	s.view.Load().Tree.Read(func(t *tree.Tree) {
		if n, ok := t.LookupString(r.path); ok {
			encoded = jute.AppendStat(nil, new(n.Stat()))
		}
	})
	return encoded
}
