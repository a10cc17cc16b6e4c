package stagetest

import (
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
)

func rejecting(place custom.Place, subtrees bool, rejects func(*custom.Item) bool) custom.Spec {
	return custom.Spec{ID: "rule", Place: place, Subtrees: subtrees, New: func(*custom.Env) (custom.Stage, error) {
		return custom.StageFunc(func(batch []custom.Item) []custom.Item {
			for i := range batch {
				if rejects(&batch[i]) {
					batch[i].Reject(messages.ErrNoAuth, "forbidden")
				}
			}
			return batch
		}), nil
	}}
}

// A form that has no effect even without a rule would test nothing.
func TestEveryFormSucceedsWithoutARule(t *testing.T) {
	slowtest.Mark(t)
	r := rule{stage: rejecting(custom.BeforeRequest, true, func(*custom.Item) bool { return false }), path: "/app/node", fail: fatalf(t)}
	forms := slices.Concat(readForms(r.path), indirectForms(r.path), writeForms(r.path, "1"))
	escaped := r.escapes(forms)
	for _, f := range forms {
		if !slices.Contains(escaped, f.name) {
			t.Errorf("%s has no effect", f.name)
		}
	}
	// These operations reveal and change no node that belongs to another session, or no stage can reject them.
	exempt := []messages.OpCode{
		messages.OpCreateSession, messages.OpCloseSession, messages.OpPing, messages.OpAuth, messages.OpSASL, messages.OpWhoAmI, messages.OpSync,
		messages.OpCheckWatches, messages.OpRemoveWatches, messages.OpGetEphemerals, messages.OpReconfig,
	}
	for _, op := range messages.OpCodes() {
		sent := slices.ContainsFunc(forms, func(f form) bool { return f.op == op })
		if !sent && !slices.Contains(exempt, op) && op.Equivalent() != messages.OpCheck {
			t.Errorf("%v has no form in actors/stagetest/forms.go", op)
		}
	}
}

func TestFormsFindHoles(t *testing.T) {
	named := func(i *custom.Item) bool { return strings.HasPrefix(i.Path(), "/stagetest") }
	getData := func(i *custom.Item) bool { return i.Op() == messages.OpGetData && named(i) }
	exists := func(i *custom.Item) bool { return i.Op() == messages.OpExists && named(i) }
	forms := checks[slices.IndexFunc(checks, func(c check) bool { return c.name == "forms" })]
	for name, test := range map[string]struct {
		stage custom.Spec
		want  string // empty if the rule has no hole
	}{
		"first path of a write": {rejecting(custom.BeforePrep, false, named), "setData after another operation in a multi"},
		"false declaration":     {rejecting(custom.BeforeRequest, true, getData), "(export) from /"},
		"protected request":     {rejecting(custom.BeforeRequest, false, getData), ""},
		"protected reply":       {rejecting(custom.BeforeReply, false, getData), ""},
		"protected Stat":        {rejecting(custom.BeforeReply, false, exists), ""},
	} {
		err := runCheck(forms, Options{}, test.stage)
		if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v, want %q", name, err, test.want)
		}
	}
}
