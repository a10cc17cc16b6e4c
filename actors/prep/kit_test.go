package prep

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// kit is a prep processor with a tree behind it. Its proposals are applied when the test says so.
type kit struct {
	t       testing.TB
	tree    *tree.Tree
	prep    *Processor
	waiting []messages.Proposal
	all     []messages.Proposal // that there have been
	ids     []messages.Identity
	now     int64
}

const kitSession messages.SessionID = 0x100

func newKit(t testing.TB, o stage.PrepOptions) *kit {
	d := &kit{t: t, tree: tree.New(), now: 1000, ids: []messages.Identity{{Scheme: "ip", ID: "127.0.0.1"}}}
	d.prep = New(o, actortest.Auth(t), 0, nil)
	d.openSession(kitSession)
	return d
}

func (d *kit) openSession(id messages.SessionID) {
	d.validate(messages.Request{Session: id, Conn: 1, Op: messages.OpCreateSession,
		Body: jute.AppendBuffer(jute.AppendInt(nil, 4000), make([]byte, 16))})
	d.apply()
}

// validate returns what becomes of one request: its rejection, or the proposal that now waits to be applied.
func (d *kit) validate(r messages.Request) (*messages.Proposal, *messages.Completion) {
	d.t.Helper()
	if r.Session == 0 && r.Conn != 0 {
		r.Session = kitSession
	}
	if r.Identities == nil {
		r.Identities = d.ids
	}
	d.now++
	d.prep.Validate(d.tree, []messages.Request{r}, d.now)
	proposal, rejection := d.flush()
	if (proposal == nil) == (rejection == nil) {
		d.t.Fatalf("a request needs one outcome, got %v and %v", proposal, rejection)
	}
	return proposal, rejection
}

func (d *kit) flush() (proposal *messages.Proposal, rejection *messages.Completion) {
	for _, s := range d.prep.Flush() {
		switch m := s.Msg.(type) {
		case *messages.Proposals:
			d.waiting, d.all = append(d.waiting, m.Items...), append(d.all, m.Items...)
			proposal = &m.Items[0]
		case *messages.Completions:
			rejection = &m.Items[0]
		case *messages.RemoteCompletions:
			rejection = &m.Items[0]
		}
	}
	return proposal, rejection
}

// apply brings the tree up to date, ends of sessions that take several transactions included.
func (d *kit) apply() {
	d.t.Helper()
	for d.applyWaiting(); len(d.prep.endings) > 0; d.applyWaiting() {
		d.prep.EndSessions(d.tree, d.now)
		d.flush()
	}
}

func (d *kit) applyWaiting() {
	d.t.Helper()
	var result tree.Result
	for i := range d.waiting {
		// Decoded from the bytes, as on a follower or after a restart, so that nothing depends on values that only prep has.
		header, body, err := messages.DecodeTxn(d.waiting[i].Encoded)
		if err != nil {
			d.t.Fatal(err)
		}
		if err := d.tree.Apply(&header, body, &result); err != nil {
			d.t.Fatal(err)
		}
	}
	d.waiting = nil
	d.prep.Applied(d.tree.LastZxid())
}

// code validates a request and returns its error code.
func (d *kit) code(op messages.OpCode, body []byte) messages.ErrCode {
	d.t.Helper()
	if _, rejection := d.validate(messages.Request{Conn: 1, Op: op, Body: body}); rejection != nil {
		return rejection.Err
	}
	return messages.ErrOK
}

func (d *kit) create(path string, flags int32) messages.ErrCode {
	d.t.Helper()
	return d.code(messages.OpCreate, actortest.CreateRequest(path, actortest.OpenACL(), flags))
}

func (d *kit) mustCreate(paths ...string) {
	d.t.Helper()
	for _, p := range paths {
		if code := d.create(p, 0); code != messages.ErrOK {
			d.t.Fatalf("create %s: %v", p, code)
		}
	}
}

func (d *kit) delete(path string, version int32) messages.ErrCode {
	d.t.Helper()
	r := jute.PathVersion{Path: path, Version: version}
	return d.code(messages.OpDelete, r.Append(nil))
}

func (d *kit) set(path, data string, version int32) messages.ErrCode {
	d.t.Helper()
	r := jute.SetDataRequest{Path: path, Data: []byte(data), Version: version}
	return d.code(messages.OpSetData, r.Append(nil))
}
