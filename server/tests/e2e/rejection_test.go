package e2e_test

import (
	"errors"
	"strings"
	"sync"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// ruleStage returns a stage that calls rule for each item.
func ruleStage(id string, place stage.Place, rule func(*custom.Item)) custom.Spec {
	return custom.Spec{ID: id, Place: place, New: func(*custom.Env) (custom.Stage, error) {
		return custom.StageFunc(func(batch []custom.Item) []custom.Item {
			for i := range batch {
				rule(&batch[i])
			}
			return batch
		}), nil
	}}
}

// pathRule returns a stage that rejects /ID with a reason and /ID-silent without one, and that fails on /ID-panic.
func pathRule(id string, place stage.Place) custom.Spec {
	return ruleStage(id, place, func(item *custom.Item) {
		switch item.Path() {
		case "/" + id:
			item.Reject(messages.ErrBadArguments, "no\n"+id)
		case "/" + id + "-silent":
			item.Refuse(messages.ErrBadArguments)
		case "/" + id + "-panic":
			panic("a private detail")
		}
	})
}

func wantRejection(t *testing.T, err, cause error, want messages.Rejection) {
	t.Helper()
	if got := client.RejectionOf(err); !errors.Is(err, cause) || got == nil || *got != want {
		t.Errorf("got %v with the rejection %#v, want %v with %#v", err, got, cause, want)
	}
}

// TestReasonsReachEveryMember covers each hook point on the leader, a follower and an observer.
func TestReasonsReachEveryMember(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 2, Observers: 1, Stages: []custom.Spec{
		pathRule("request", custom.BeforeRequest), pathRule("prep", custom.BeforePrep), pathRule("proposal", custom.BeforeProposal),
		pathRule("later", custom.BeforeProposal), pathRule("reply", custom.BeforeReply),
	}})
	ctx := t.Context()
	for _, m := range e.Members {
		c, plain := m.Connect(), m.Connect(func(o *client.Options) { o.NoReasons = true })
		for _, id := range []string{"request", "prep", "proposal", "later"} {
			want := messages.Rejection{Stage: id, Reason: "no\n" + id}
			_, err := c.Create(ctx, "/"+id, nil, client.Persistent)
			wantRejection(t, err, messages.ErrBadArguments, want)
			if !strings.HasSuffix(err.Error(), "(rejected by stage "+id+`: no\n`+id+")") {
				t.Errorf("the error's text lacks the reason: %v", err)
			}
			_, err = c.Multi(ctx, client.CreateOp("/"+id, nil, client.CreateOptions{}), client.CheckOp("/", -1))
			wantRejection(t, err, messages.ErrBadArguments, want)
			_, err = c.Create(ctx, "/"+id+"-silent", nil, client.Persistent)
			wantRejection(t, err, messages.ErrBadArguments, messages.Rejection{Stage: id})

			record := client.CreateRecord(messages.OpCreate, client.NewCreate("/"+id, nil, client.Persistent))
			for sender, rejected := range map[*client.Client]bool{c: true, plain: false} {
				call := sender.Send(messages.OpCreate, record)
				//nolint:errorlint // programs may compare the error of a Call with ==
				if err := call.Wait(ctx); err != messages.ErrBadArguments || len(call.Body) != 0 || (call.Rejection != nil) != rejected {
					t.Errorf("stage %s, reasons %v: got %v, %#v and the body %q", id, rejected, err, call.Rejection, call.Body)
				}
			}
		}
		if err := c.Delete(ctx, "/missing", -1); !errors.Is(err, messages.ErrNoNode) || client.RejectionOf(err) != nil {
			t.Errorf("an error without a stage: %v", err)
		}
		_, err := c.Exists(ctx, "/request")
		wantRejection(t, err, messages.ErrBadArguments, messages.Rejection{Stage: "request", Reason: "no\nrequest"})
		_, err = c.Exists(ctx, "/reply")
		wantRejection(t, err, client.ErrConnectionLoss, messages.Rejection{Stage: "reply", Reason: "no\nreply", Reply: true})
		if _, err = plain.Exists(ctx, "/reply"); !errors.Is(err, client.ErrClosedByServer) || client.RejectionOf(err) != nil {
			t.Errorf("a rejected reply without reasons: %v", err)
		}
	}
}

func TestFailurePolicyNamesTheStage(t *testing.T) {
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Panics: true, Stages: []custom.Spec{pathRule("rule", custom.BeforePrep)}})
	_, err := e.Connect().Create(t.Context(), "/rule-panic", nil, client.Persistent)
	if !errors.Is(err, messages.ErrSystemError) || !strings.Contains(err.Error(), "stage rule: the stage has failed") ||
		strings.Contains(err.Error(), "private") {
		t.Errorf("got %v", err)
	}
}

func TestRejectedSessionHasAReason(t *testing.T) {
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Stages: []custom.Spec{ruleStage("door", custom.BeforePrep, func(item *custom.Item) {
		item.Reject(messages.ErrNoAuth, "closed for maintenance")
	})}})
	_, err := client.Connect(t.Context(), client.Options{Servers: e.Addresses(), Timeout: servertest.Timeout})
	wantRejection(t, err, client.ErrClosedByServer, messages.Rejection{Stage: "door", Reason: "closed for maintenance"})
}

func TestStageReceivesTheReasonOfAnother(t *testing.T) {
	t.Parallel()
	answers := make(chan custom.Answer, 1)
	var once sync.Once
	writer := custom.Spec{ID: "writer", Place: custom.BeforeRequest, New: func(env *custom.Env) (custom.Stage, error) {
		return custom.StageFunc(func(batch []custom.Item) []custom.Item {
			once.Do(func() { env.Create("/rule", nil, 0, func(a custom.Answer) []custom.Item { answers <- a; return nil }) })
			return batch
		}), nil
	}}
	e := servertest.Start(t, servertest.Options{Stages: []custom.Spec{writer, pathRule("rule", custom.BeforePrep)}})
	if _, err := e.Connect().Exists(t.Context(), "/"); err != nil {
		t.Fatal(err)
	}
	a := servertest.Receive(t, "the stage receives its result", answers)
	if !errors.Is(a.Err, messages.ErrBadArguments) || a.Rejection == nil || a.Rejection.Reason != "no\nrule" || len(a.Body) != 0 {
		t.Errorf("got %+v", a)
	}
}

func TestRejectionsAreLoggedAtALimitedRate(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	const requests = 200
	e := servertest.Start(t, servertest.Options{Stages: []custom.Spec{pathRule("rule", custom.BeforeRequest)}})
	c := e.Connect()
	for range requests {
		if _, err := c.Exists(t.Context(), "/rule"); !errors.Is(err, messages.ErrBadArguments) {
			t.Fatal(err)
		}
	}
	if n := strings.Count(e.Members[0].Log(), `"reason":"no\\nrule"`); n == 0 || n == requests {
		t.Errorf("%d log lines for %d rejections", n, requests)
	}
}

func TestReasonsSurviveAReconnect(t *testing.T) {
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Stages: []custom.Spec{pathRule("rule", custom.BeforeRequest)}})
	connected := make(chan struct{}, 16)
	c := e.Connect(func(o *client.Options) {
		o.OnEvent = func(event client.Event) {
			if event.Type == client.EventSession && event.State == client.StateSyncConnected {
				connected <- struct{}{}
			}
		}
	})
	servertest.Receive(t, "the client connects", connected)
	e.Members[0].Restart()
	servertest.Receive(t, "the client reconnects", connected)
	_, err := c.Exists(t.Context(), "/rule")
	wantRejection(t, err, messages.ErrBadArguments, messages.Rejection{Stage: "rule", Reason: "no\nrule"})
}
