package final

import (
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/internal/failover"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// catchUpBatch translates a script into deliveries that follow the kit's tree. Its words are:
//
//	+/a, -/a             another client's transaction that creates or deletes a node
//	create/a, set/a      a write of the client whose outcome is lost; the set expects version 5
//	commit               a transaction of the client
func catchUpBatch(k *readsKit, script string) (batch []messages.Delivery) {
	for word := range strings.FieldsSeq(script) {
		verb, name, _ := strings.Cut(word, "/")
		path, r := "/"+name, messages.Request{Conn: 1, Session: 7, Local: true}
		var body messages.TxnBody
		var outcome *messages.Completion
		lost := &messages.Completion{After: k.zxid, Err: failover.ErrOutcomeLost}
		switch verb {
		case "+":
			r, body = messages.Request{}, &messages.CreateTxn{Path: path, ACL: actortest.OpenACL()}
		case "-":
			r, body = messages.Request{}, &messages.DeleteTxn{Path: path}
		case "create":
			r.Op, r.Body, outcome = messages.OpCreate, actortest.CreateRequest(path, actortest.OpenACL(), 0), lost
		case "set":
			r.Op, r.Body, outcome = messages.OpSetData, (&jute.SetDataRequest{Path: path, Version: 5}).Append(nil), lost
		case "commit":
			r.Op, body = messages.OpSetData, &messages.SetDataTxn{Path: path}
		}
		d := messages.Delivery{Request: r, Refusal: outcome}
		if body != nil {
			k.zxid++
			d.Proposal = &messages.Proposal{Header: messages.TxnHeader{Zxid: k.zxid, Session: r.Session}, Body: body}
		}
		batch = append(batch, d)
	}
	return batch
}

// afterCatchUp describes the frames that the client receives, each reply with its zxid. The node /a is created at zxid 1.
func afterCatchUp(k *readsKit, script string) string {
	k.create("/a", "", messages.PermAll)
	batch := catchUpBatch(k, script)
	if _, err := k.f.Deliver(batch, 0); err != nil {
		k.Fatal(err)
	}
	names := map[messages.ErrCode]string{
		messages.ErrOK: "ok", messages.ErrNodeExists: "exists", messages.ErrNoNode: "missing", messages.ErrBadVersion: "version",
	}
	var frames []string
	for _, r := range k.replies() {
		if r.Xid == messages.XidWatchEvent {
			frames = append(frames, "event")
		} else {
			frames = append(frames, fmt.Sprintf("%s@%d", names[r.ReplyHeader.Err], r.Zxid))
		}
	}
	return strings.Join(frames, " ")
}

func TestLostRejectionIsNeverAnsweredInAnEarlierState(t *testing.T) {
	for script, want := range map[string]string{
		"+/x create/a commit":          "exists@2 ok@3",
		"-/a +/a create/a commit":      "exists@3 ok@4",
		"-/a create/a commit":          "", // the node may have been deleted before the client sent the write
		"+/b set/b create/b commit":    "version@2 exists@2 ok@3",
		"+/x create/a create/b commit": "",
	} {
		if got := afterCatchUp(newReadsKit(t), script); got != want {
			t.Errorf("%s: the client receives %q, want %q", script, got, want)
		}
	}
}

func TestOnlyAStageThatSelectsAWritePreventsItsReconstruction(t *testing.T) {
	onA, sets := custom.Filter{Paths: []string{"/a"}}, custom.Filter{Ops: []messages.OpCode{messages.OpSetData}}
	for name, c := range map[string]struct {
		place    stage.Place
		filter   custom.Filter
		roles    []stage.Role
		answered bool
	}{
		"no filter":                 {stage.BeforePrep, custom.Filter{}, nil, false},
		"the path":                  {stage.BeforePrep, onA, nil, false},
		"another path":              {stage.BeforePrep, custom.Filter{Paths: []string{"/config"}}, nil, true},
		"another operation":         {stage.BeforePrep, sets, nil, true},
		"not on a leader":           {stage.BeforePrep, onA, []stage.Role{stage.RoleStandalone}, true},
		"the transaction":           {stage.BeforeProposal, onA, nil, true},
		"before the member's queue": {stage.BeforeRequest, onA, nil, true},
	} {
		spec := custom.Spec{Place: c.place, Roles: c.roles, Filter: func(custom.Settings) custom.Filter { return c.filter }}
		k := newReadsKit(t)
		k.f.completer.onLeader = custom.NeededWrites([]stage.Custom{custom.Active{Spec: spec}})
		if got := afterCatchUp(k, "create/a commit"); strings.HasPrefix(got, "exists@1 ") != c.answered {
			t.Errorf("%s: the client receives %q", name, got)
		}
	}
}
