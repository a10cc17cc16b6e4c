package final

import (
	"fmt"
	"slices"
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
//	watch/a, sync/       a read or a sync of the client
//	commit, close        a transaction of the client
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
		case "watch":
			r.Op, r.Body = messages.OpExists, (&jute.PathWatch{Path: []byte(path), Watch: true}).Append(nil)
		case "sync":
			r.Op, r.Body, outcome = messages.OpSync, jute.AppendString(nil, path), &messages.Completion{}
		case "commit":
			r.Op, body = messages.OpSetData, &messages.SetDataTxn{Path: path}
		case "close":
			r.Op, body = messages.OpCloseSession, &messages.CloseSessionTxn{}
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
	k.f.completer.placeLostOutcomes(batch)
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

func TestLostRejectionIsAnsweredInTheLatestStateInWhichItHolds(t *testing.T) {
	for script, want := range map[string]string{
		"+/x create/a commit":                                        "exists@2 ok@3",
		"+/x -/a +/y create/a commit":                                "exists@2 ok@5",
		"-/a +/a +/x -/a create/a commit":                            "exists@4 ok@6",
		"watch/a -/a create/a watch/a commit":                        "ok@1 exists@1 event missing@2 ok@3",
		"+/x -/a watch/a create/a commit":                            "ok@2 exists@2 event ok@4",
		"+/x -/a sync/ watch/a create/a commit":                      "", // the sync could be stale
		"+/b -/a -/b create/a watch/b create/b commit":               "exists@2 ok@3 exists@3 event ok@5",
		"+/b -/b +/x -/a create/a create/b commit":                   "exists@2 exists@2 ok@6",
		"-/a +/b -/b set/a create/b set/b commit":                    "missing@3 exists@3 missing@4 ok@5",
		"-/a create/a commit +/a -/a create/a commit":                "exists@1 ok@3 exists@4 ok@6",
		"-/a commit +/x create/a commit":                             "ok@3", // the error would precede the session's previous write
		"-/a watch/a +/x create/a commit":                            "missing@2",
		"-/a +/b -/b create/b create/a commit":                       "", // the errors hold only in the wrong order
		"-/a create/a create/valid commit":                           "",
		"-/a create/a close":                                         "", // the leader's disk may have been full
		"-/a " + strings.Repeat("+/x -/x ", 500) + "create/a commit": "exists@1 ok@1003",
	} {
		if got := afterCatchUp(newReadsKit(t), script); got != want {
			t.Errorf("%.80s: the client receives %q, want %q", script, got, want)
		}
	}
}

func TestOnlyAStageThatSelectsAWritePreventsItsReconstruction(t *testing.T) {
	const holds, held = "create/a commit", "-/a create/a commit"
	onA, sets := custom.Filter{Paths: []string{"/a"}}, custom.Filter{Ops: []messages.OpCode{messages.OpSetData}}
	for name, c := range map[string]struct {
		place    stage.Place
		filter   custom.Filter
		roles    []stage.Role
		answered []string
	}{
		"no filter":                 {stage.BeforePrep, custom.Filter{}, nil, nil},
		"the path":                  {stage.BeforePrep, onA, nil, nil},
		"another path":              {stage.BeforePrep, custom.Filter{Paths: []string{"/config"}}, nil, []string{holds, held}},
		"another operation":         {stage.BeforePrep, sets, nil, []string{holds, held}},
		"not on a leader":           {stage.BeforePrep, onA, []stage.Role{stage.RoleStandalone}, []string{holds, held}},
		"the transaction":           {stage.BeforeProposal, onA, nil, []string{holds}},
		"other transactions":        {stage.BeforeProposal, sets, nil, []string{holds, held}},
		"before the member's queue": {stage.BeforeRequest, onA, nil, []string{holds, held}},
	} {
		spec := custom.Spec{Place: c.place, Roles: c.roles, Filter: func(custom.Settings) custom.Filter { return c.filter }}
		for _, script := range []string{holds, held} {
			k := newReadsKit(t)
			k.f.completer.onLeader = custom.NeededWrites([]stage.Custom{custom.Active{CustomStage: spec}})
			if got := afterCatchUp(k, script); strings.HasPrefix(got, "exists@1 ") != slices.Contains(c.answered, script) {
				t.Errorf("%s: after %q the client receives %q", name, script, got)
			}
		}
	}
}

// The leader may have rejected the write for lack of memory, after the node was deleted.
func TestLostRejectionStaysInPlaceNearTheMemoryLimit(t *testing.T) {
	for limit, want := range map[int64]string{1: "", 1 << 30: "exists@1 ok@3", 0: "exists@1 ok@3"} {
		k := newReadsKit(t)
		k.f.options.Prep.MemoryLimit = func() int64 { return limit }
		if got := afterCatchUp(k, "-/a create/a commit"); got != want {
			t.Errorf("with a limit of %d bytes, the client receives %q, want %q", limit, got, want)
		}
	}
}

func TestSearchForLostRejectionsIsBounded(t *testing.T) {
	k, trials := newReadsKit(t), 0
	k.f.completer.onLeader = func(_ *messages.Request, txn *messages.Proposal) bool {
		if txn != nil {
			trials++
		}
		return false
	}
	const writes = 1000
	got := afterCatchUp(k, "-/a "+strings.Repeat("+/x -/x ", 1000)+strings.Repeat("create/a ", writes)+"commit")
	if got != "" || trials <= writes || trials > maxTrials {
		t.Errorf("after %d trials, the client receives %.80q", trials, got)
	}
}
