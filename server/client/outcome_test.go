package client_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

func TestWriteCanceledWhileDisconnectedIsNeverSent(t *testing.T) {
	withPiped(t, client.Options{}, func(t *testing.T, p *piped) {
		p.drop()
		ctx, cancel := context.WithCancel(p.ctx)
		canceled, kept := p.startSet(ctx, "/canceled", 1), p.startSet(p.ctx, "/kept", 1)
		cancel()
		wantOutcome(t, <-canceled, context.Canceled, client.OutcomeNotSent)
		wantOutcome(t, p.Delete(ctx, "/late", client.AnyVersion), context.Canceled, client.OutcomeNotSent)
		p.accept()
		if path := p.serve(messages.OpSetData, messages.ErrOK, statReply(client.Stat{})); path != "/kept" {
			t.Fatalf("the client sent a write of %s", path)
		}
		wantOutcome(t, <-kept, nil, client.OutcomeDone)
		p.expectNothingElse()
	})
}

func TestWriteCanceledAfterSendingIsUnknown(t *testing.T) {
	withPiped(t, client.Options{}, func(t *testing.T, p *piped) {
		ctx, cancel := context.WithCancel(p.ctx)
		sent, queued := p.startSet(ctx, "/sent", 1), p.startSet(ctx, "/queued", 1) // the first one blocks the writer
		cancel()
		wantOutcome(t, <-sent, context.Canceled, client.OutcomeUnknown)
		wantOutcome(t, <-queued, context.Canceled, client.OutcomeNotSent)
		p.serve(messages.OpSetData, messages.ErrOK, statReply(client.Stat{}))
		p.expectNothingElse()
	})
}

func TestCancellationRacingWithTheWriterReportsTheTruth(t *testing.T) {
	withPiped(t, client.Options{}, func(t *testing.T, p *piped) {
		const n = 2000
		outcomes := map[string]client.Outcome{}
		done := inBackground(func() error {
			for i := range n {
				ctx, cancel := context.WithCancel(p.ctx)
				go cancel()
				path := fmt.Sprint("/", i)
				outcomes[path] = client.OutcomeOf(p.Delete(ctx, path, client.AnyVersion))
			}
			return p.Sync(p.ctx, "/")
		})
		received := map[string]bool{}
		for op := messages.OpDelete; op == messages.OpDelete; {
			h, body := p.conn.next()
			op, received[jute.PeekPath(body)] = h.Op, true
			p.conn.reply(h.Xid, 1, messages.ErrOK, nil)
		}
		waitFor(t, done, nil)
		for path, outcome := range outcomes {
			if received[path] == (outcome == client.OutcomeNotSent) {
				t.Fatalf("%s has the outcome %q; received by the server: %v", path, outcome, received[path])
			}
		}
	})
}

func TestConnectionLossSeparatesWrittenFromUnwrittenRequests(t *testing.T) {
	withPiped(t, client.Options{}, func(t *testing.T, p *piped) {
		written, queued := p.startSet(p.ctx, "/written", 1), p.startSet(p.ctx, "/queued", 1)
		sent := p.Send(messages.OpSync, jute.Path("/"))
		p.drop()
		wantOutcome(t, <-written, client.ErrConnectionLoss, client.OutcomeUnknown)
		wantOutcome(t, <-queued, client.ErrConnectionLoss, client.OutcomeNotSent)
		wantOutcome(t, sent.Wait(p.ctx), client.ErrConnectionLoss, client.OutcomeNotSent)
		p.accept()
		p.expectNothingElse()
	})
}

func TestEndOfSessionSeparatesWrittenFromUnwrittenRequests(t *testing.T) {
	withPiped(t, client.Options{}, func(t *testing.T, p *piped) {
		written, queued := p.startSet(p.ctx, "/written", 1), p.startSet(p.ctx, "/queued", 1)
		p.Abandon()
		wantOutcome(t, <-written, client.ErrClosed, client.OutcomeUnknown)
		wantOutcome(t, <-queued, client.ErrClosed, client.OutcomeNotSent)
		wantOutcome(t, p.Delete(p.ctx, "/late", client.AnyVersion), client.ErrClosed, client.OutcomeNotSent)
	})
}

func TestOutcomeOfServerCodes(t *testing.T) {
	withPiped(t, client.Options{}, func(t *testing.T, p *piped) {
		for code, want := range map[client.ErrCode]client.Outcome{
			client.ErrBadVersion: client.OutcomeDone, client.ErrThrottledOp: client.OutcomeDone, client.ErrNoAuth: client.OutcomeDone,
			client.ErrSessionMoved: client.OutcomeUnknown, client.ErrSystemError: client.OutcomeUnknown,
			-4: client.OutcomeUnknown, -7: client.OutcomeUnknown, -122: client.OutcomeUnknown,
		} {
			done := p.startSet(p.ctx, "/n", 1)
			p.serve(messages.OpSetData, code, nil)
			wantOutcome(t, fmt.Errorf("wrapped: %w", <-done), code, want)
			wantOutcome(t, code, code, want)
		}
	})
}

func TestOutcomeOfForeignAndJoinedErrors(t *testing.T) {
	foreign := errors.New("foreign")
	wantOutcome(t, foreign, foreign, client.OutcomeUnknown)
	wantOutcome(t, client.ErrSessionExpired, client.ErrSessionExpired, client.OutcomeUnknown)
	wantOutcome(t, errors.Join(foreign, client.ErrNoNode), foreign, client.OutcomeDone)
	wantOutcome(t, errors.Join(client.ErrNoNode, client.ErrSessionMoved), client.ErrNoNode, client.OutcomeUnknown)
}

func TestReadsAreRepeatedButWritesAreNot(t *testing.T) {
	withPiped(t, client.Options{RetryReads: true}, func(t *testing.T, p *piped) {
		var data []byte
		read := p.start(func() (err error) { data, _, err = p.Get(p.ctx, "/n"); return err })
		p.conn.expect(messages.OpGetData)
		write := p.startSet(p.ctx, "/n", 1)
		p.lose(messages.OpSetData)
		p.lose(messages.OpGetData)
		p.serve(messages.OpGetData, messages.ErrOK, dataReply("value", client.Stat{}))
		if err := <-read; err != nil || string(data) != "value" {
			t.Fatalf("read %q, %v", data, err)
		}
		wantOutcome(t, <-write, client.ErrConnectionLoss, client.OutcomeUnknown)
		p.expectNothingElse()
	})
}

func TestRepeatedReadEndsWithTheSession(t *testing.T) {
	withPiped(t, client.Options{RetryReads: true}, func(t *testing.T, p *piped) {
		read := p.start(func() error { _, _, err := p.Get(p.ctx, "/n"); return err })
		p.conn.expect(messages.OpGetData)
		p.drop()
		p.server.accept().welcome(0, 0)
		waitFor(t, read, client.ErrSessionExpired)
	})
}

func TestRetryRemembersALostWrite(t *testing.T) {
	withPiped(t, client.Options{}, func(t *testing.T, p *piped) {
		ctx, cancel := context.WithCancel(p.ctx)
		set := func() error {
			return p.Retry(ctx, func() error { _, err := p.Set(ctx, "/n", nil, 3); return err })
		}
		done := p.start(set)
		p.lose(messages.OpSetData)
		p.serve(messages.OpSetData, messages.ErrBadVersion, nil)
		wantOutcome(t, <-done, client.ErrBadVersion, client.OutcomeUnknown)

		done = p.start(set)
		p.conn.expect(messages.OpSetData)
		p.drop()
		cancel() // the second attempt is not sent, but the first one was
		wantOutcome(t, <-done, context.Canceled, client.OutcomeUnknown)
	})
}
