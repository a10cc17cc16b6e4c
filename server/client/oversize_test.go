package client_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

func TestRequestAboveMaxRequestIsNotSent(t *testing.T) {
	withPiped(t, client.Options{MaxRequest: 100}, func(t *testing.T, p *piped) {
		const overhead = 22 // header, path, data length and version
		wantOutcome(t, <-p.startSet(p.ctx, "/n", 101-overhead), client.ErrTooLarge, client.OutcomeNotSent)
		fits := p.startSet(p.ctx, "/n", 100-overhead)
		p.serve(messages.OpSetData, messages.ErrOK, statReply(client.Stat{}))
		waitFor(t, fits, nil)
	})
}

func TestOversizedReplyFailsOnlyItsCall(t *testing.T) {
	var events client.EventQueue
	runPiped(t, client.Options{MaxReply: 200, RetryReads: true, OnEvent: events.Push}, func(t *testing.T, p *piped) {
		large := p.start(func() error { _, _, err := p.Get(p.ctx, "/large"); return err })
		multi := p.start(func() error { _, err := p.Multi(p.ctx, client.SetOp("/n", nil, 0)); return err })
		other := p.startSet(p.ctx, "/other", 1)
		p.serve(messages.OpGetData, messages.ErrOK, dataReply(strings.Repeat("x", 1<<20), client.Stat{}))
		p.serve(messages.OpMulti, messages.ErrOK, make([]byte, 300))
		long := "/" + strings.Repeat("x", 300)
		p.conn.event(messages.EventNodeCreated, long)
		p.serve(messages.OpSetData, messages.ErrOK, statReply(client.Stat{}))
		wantOutcome(t, <-large, client.ErrTooLarge, client.OutcomeDone)
		wantOutcome(t, <-multi, client.ErrTooLarge, client.OutcomeUnknown)
		waitFor(t, other, nil)
		if e, err := events.NextWatch(p.ctx); err != nil || e.Path != long {
			t.Fatalf("the oversized event was lost: %+v, %v", e, err)
		}
	})
}

func TestRequestAboveTheServersLimitFailsNoOtherCall(t *testing.T) {
	withPiped(t, client.Options{}, func(t *testing.T, p *piped) {
		before := p.startSet(p.ctx, "/before", 1)
		large := p.start(func() error {
			return p.Retry(p.ctx, func() error { _, err := p.Set(p.ctx, "/large", make([]byte, jute.DefaultFrameLimit), 0); return err })
		})
		after := p.startSet(p.ctx, "/after", 1)
		p.serve(messages.OpSetData, messages.ErrOK, statReply(client.Stat{}))
		p.lose(messages.OpSetData)
		if path := p.serve(messages.OpSetData, messages.ErrOK, statReply(client.Stat{})); path != "/after" {
			t.Fatalf("the client sent a write of %s", path)
		}
		waitFor(t, before, nil)
		waitFor(t, after, nil)
		err := <-large
		wantOutcome(t, err, client.ErrTooLarge, client.OutcomeUnknown)
		wantOutcome(t, err, client.ErrConnectionLoss, client.OutcomeUnknown)
	})
}

func TestLargeRequestsArePipelinedOnceTheServerAcceptsThem(t *testing.T) {
	withPiped(t, client.Options{}, func(t *testing.T, p *piped) {
		var all []<-chan error
		for range 3 {
			all = append(all, p.startSet(p.ctx, "/n", 2<<20))
		}
		p.serve(messages.OpSetData, messages.ErrOK, statReply(client.Stat{}))
		second, _ := p.conn.expect(messages.OpSetData)
		third, _ := p.conn.expect(messages.OpSetData)
		p.conn.reply(second.Xid, 1, messages.ErrOK, statReply(client.Stat{}))
		p.conn.reply(third.Xid, 1, messages.ErrOK, statReply(client.Stat{}))
		for _, done := range all {
			waitFor(t, done, nil)
		}
	})
}

func TestLoweredServerLimitEndsRetries(t *testing.T) {
	withPiped(t, client.Options{}, func(t *testing.T, p *piped) {
		done := p.start(func() error {
			return p.Retry(p.ctx, func() error { _, err := p.Set(p.ctx, "/n", make([]byte, 8<<10), 0); return err })
		})
		for range 3 {
			p.lose(messages.OpSetData)
		}
		waitFor(t, done, client.ErrTooLarge)
		p.expectNothingElse()
	})
}

func TestOneConnectionLossDoesNotMeanTooLarge(t *testing.T) {
	withPiped(t, client.Options{}, func(t *testing.T, p *piped) {
		for range 3 {
			lost := p.startSet(p.ctx, "/n", 8<<10)
			p.lose(messages.OpSetData)
			if err := <-lost; errors.Is(err, client.ErrTooLarge) {
				t.Fatal(err)
			}
			served := p.startSet(p.ctx, "/n", 8<<10)
			p.serve(messages.OpSetData, messages.ErrOK, statReply(client.Stat{}))
			waitFor(t, served, nil)
			p.drop()
			p.accept()
			synctest.Wait()
		}
	})
}
