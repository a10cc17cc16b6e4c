package client_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

func createReply(path string) []byte {
	return jute.AppendStat(jute.AppendString(nil, path), &client.Stat{})
}

func namesReply(names ...string) []byte { return jute.AppendStrings(nil, append([]string{}, names...)) }

func (p *piped) startProtected(ctx context.Context, mode client.Mode, created *string) <-chan error {
	return p.start(func() (err error) {
		*created, _, err = p.CreateProtected(ctx, "/q/id1", nil, client.CreateOptions{Mode: mode})
		return err
	})
}

func TestLostCreateIsLookedForAfterASync(t *testing.T) {
	withPiped(t, client.Options{}, func(t *testing.T, p *piped) {
		var created string
		done := p.startProtected(p.ctx, client.PersistentSequential, &created)
		p.lose(messages.OpCreate2)
		p.serve(messages.OpSync, messages.ErrOK, nil)
		p.lose(messages.OpGetChildren)
		p.serve(messages.OpSync, messages.ErrOK, nil)
		p.serve(messages.OpGetChildren, messages.ErrOK, namesReply("other0000000001", "id100000000002", "id10000000003"))
		p.serve(messages.OpExists, messages.ErrOK, statReply(client.Stat{}))
		if err := <-done; err != nil || created != "/q/id10000000003" {
			t.Fatalf("created %q: %v", created, err)
		}
		p.expectNothingElse()
	})
}

func TestLostCreateThatArrivesLateIsDeleted(t *testing.T) {
	withPiped(t, client.Options{}, func(t *testing.T, p *piped) {
		var created string
		done := p.startProtected(p.ctx, client.EphemeralSequential, &created)
		p.lose(messages.OpCreate2)
		p.serve(messages.OpSync, messages.ErrOK, nil)
		p.serve(messages.OpGetEphemerals, messages.ErrOK, namesReply())
		p.serve(messages.OpCreate2, messages.ErrOK, createReply("/q/id10000000002"))
		p.serve(messages.OpSync, messages.ErrOK, nil)
		p.serve(messages.OpGetEphemerals, messages.ErrOK, namesReply("/q/id10000000001", "/q/id10000000002"))
		deleted := p.serve(messages.OpDelete, messages.ErrOK, nil)
		if err := <-done; err != nil || created != "/q/id10000000002" || deleted != "/q/id10000000001" {
			t.Fatalf("created %q, deleted %q: %v", created, deleted, err)
		}
	})
}

func TestCanceledCreateIsDeletedWhenItAppears(t *testing.T) {
	withPiped(t, client.Options{}, func(t *testing.T, p *piped) {
		ctx, cancel := context.WithCancel(p.ctx)
		done := p.startProtected(ctx, client.EphemeralSequential, new(string))
		cancel()
		wantOutcome(t, <-done, context.Canceled, client.OutcomeUnknown)
		const node = "/q/id1-2147483648" // the counter has overflowed
		p.serve(messages.OpCreate2, messages.ErrOK, createReply(node))
		p.lose(messages.OpSync)
		p.serve(messages.OpSync, messages.ErrOK, nil)
		p.serve(messages.OpGetEphemerals, messages.ErrOK, namesReply(node))
		if deleted := p.serve(messages.OpDelete, messages.ErrOK, nil); deleted != node {
			t.Fatalf("deleted %s", deleted)
		}
		wantOutcome(t, <-p.startProtected(ctx, client.EphemeralSequential, new(string)), context.Canceled, client.OutcomeNotSent)
		p.expectNothingElse()
	})
}

func TestLostDeleteIsRepeatedUntilItIsKnown(t *testing.T) {
	withPiped(t, client.Options{}, func(t *testing.T, p *piped) {
		done := p.start(func() error { return p.DeleteGuaranteed(p.ctx, "/n") })
		for range 5 {
			p.lose(messages.OpDelete)
		}
		p.serve(messages.OpDelete, messages.ErrThrottledOp, nil)
		p.serve(messages.OpDelete, messages.ErrNoNode, nil)
		waitFor(t, done, nil)

		done = p.start(func() error { return p.DeleteGuaranteed(p.ctx, "/n") })
		p.serve(messages.OpDelete, messages.ErrNotEmpty, nil)
		waitFor(t, done, client.ErrNotEmpty)
	})
}

func TestGuaranteedDeleteOutlivesItsContextButNotTheSession(t *testing.T) {
	withPiped(t, client.Options{}, func(t *testing.T, p *piped) {
		ctx, cancel := context.WithCancel(p.ctx)
		cancel()
		wantOutcome(t, p.DeleteGuaranteed(ctx, "/n"), context.Canceled, client.OutcomeUnknown)
		p.lose(messages.OpDelete)
		p.conn.expect(messages.OpDelete)
		p.Abandon()
		synctest.Wait() // the bubble fails the test if the background goroutine remains
	})
}

func TestLostVersionedSetIsResolvedOrUnknown(t *testing.T) {
	read := client.Stat{Czxid: 1, Mzxid: 5, Version: 3}
	once := client.Stat{Czxid: 1, Mzxid: 6, Version: 4}
	for name, tc := range map[string]struct {
		unique  bool
		data    string
		now     client.Stat
		want    error
		outcome client.Outcome
	}{
		"own unique data":         {true, "own", once, nil, client.OutcomeDone},
		"same value of a counter": {false, "own", once, client.ErrConnectionLoss, client.OutcomeUnknown},
		"another writer first":    {false, "other", once, client.ErrBadVersion, client.OutcomeDone},
		"changed twice":           {true, "other", client.Stat{Czxid: 1, Mzxid: 7, Version: 5}, client.ErrConnectionLoss, client.OutcomeUnknown},
		"created again":           {true, "old", client.Stat{Czxid: 8, Mzxid: 11, Version: 3}, client.ErrConnectionLoss, client.OutcomeUnknown},
	} {
		t.Run(name, func(t *testing.T) {
			withPiped(t, client.Options{}, func(t *testing.T, p *piped) {
				done := p.start(func() error {
					_, err := p.CompareAndSet(p.ctx, "/n", []byte("own"), read, client.SetOptions{UniqueData: tc.unique})
					return err
				})
				// The node is unchanged at first, so the write is repeated. The bad version may then be caused by the first attempt.
				p.lose(messages.OpSetData)
				p.serve(messages.OpSync, messages.ErrOK, nil)
				p.serve(messages.OpGetData, messages.ErrOK, dataReply("old", read))
				p.serve(messages.OpSetData, messages.ErrBadVersion, nil)
				p.serve(messages.OpSync, messages.ErrOK, nil)
				p.serve(messages.OpGetData, messages.ErrOK, dataReply(tc.data, tc.now))
				err := <-done
				wantOutcome(t, err, tc.want, tc.outcome)
				if tc.outcome == client.OutcomeUnknown && errors.Is(err, client.ErrBadVersion) {
					t.Fatalf("the error invites the caller to apply the change again: %v", err)
				}
				p.expectNothingElse()
			})
		})
	}
}

func TestParentThatVanishesIsCreatedAgain(t *testing.T) {
	withPiped(t, client.Options{Chroot: "/app"}, func(t *testing.T, p *piped) {
		done := p.start(func() error {
			_, err := p.CreateWith(p.ctx, "/a/n", nil, client.CreateOptions{Parents: true, ParentMode: client.Container})
			return err
		})
		for i, step := range []struct {
			op   messages.OpCode
			path string
			code messages.ErrCode
		}{
			{messages.OpCreate, "/app/a/n", messages.ErrNoNode},
			{messages.OpCreateContainer, "/app/a", messages.ErrNoNode},
			{messages.OpCreate, "/app", messages.ErrNoAuth}, // the chroot is never a container
			{messages.OpExists, "/app", messages.ErrOK},
			{messages.OpCreateContainer, "/app/a", messages.ErrNodeExists},
			{messages.OpCreate, "/app/a/n", messages.ErrNoNode},
			{messages.OpCreateContainer, "/app/a", messages.ErrOK},
			{messages.OpCreate, "/app/a/n", messages.ErrOK},
		} {
			if path := p.serve(step.op, step.code, createReply(step.path)); path != step.path {
				t.Fatalf("request %d is for %s, want %s", i, path, step.path)
			}
		}
		waitFor(t, done, nil)
	})
}

func TestInvalidArgumentsAreNotSent(t *testing.T) {
	withPiped(t, client.Options{}, func(t *testing.T, p *piped) {
		_, _, noID := p.CreateProtected(p.ctx, "/q/", nil, client.CreateOptions{Mode: client.PersistentSequential})
		_, anyVersion := p.CompareAndSet(p.ctx, "/n", nil, client.Stat{Version: -1}, client.SetOptions{})
		for _, err := range []error{
			noID, anyVersion,
			p.CreateParents(p.ctx, "a/b", client.CreateOptions{}),
			p.CreateParents(p.ctx, "/a//b/c", client.CreateOptions{}),
			p.CreateParents(p.ctx, "/a/b", client.CreateOptions{Mode: client.Ephemeral}),
		} {
			wantOutcome(t, err, client.ErrBadArguments, client.OutcomeNotSent)
		}
		p.expectNothingElse()
	})
}
