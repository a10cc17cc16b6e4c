package recovery

import (
	"context"
	"encoding/json"
	"io"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/server/feature/recovery/recoverystep"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/tool/sleep"
)

// run performs a request from an operator or another member.
func (s *Service) run(ctx context.Context, request recoverystep.Request) (Report, error) {
	m := &recoverystep.Machine{Request: request, Step: recoverystep.Survey}
	r := s.check(ctx, m)
	s.perform(ctx, m)
	return r, m.Err
}

// check performs the machine's survey.
func (s *Service) check(ctx context.Context, m *recoverystep.Machine) Report {
	r, verdict := Check(m.Request, s.survey(ctx, s.addresses(m.Order)), s.o.Now())
	if err := ctx.Err(); err != nil { // in an interrupted survey, every member appears to be lost
		verdict = recoverystep.Verdict{Obstacle: err, Temporary: true}
	}
	m.Checked(verdict)
	return r
}

// perform runs the steps after a survey, until the machine is done, has failed or is delayed.
func (s *Service) perform(ctx context.Context, m *recoverystep.Machine) {
	for {
		var err error
		switch m.Step {
		case recoverystep.Fence:
			err = s.call(ctx, m.Target, fenceCall, nil)
		case recoverystep.Forward:
			err = s.call(ctx, m.Target, orderCall, m.Order)
		case recoverystep.Execute:
			err = awaitPeer(ctx, func(answer func(error)) { s.o.Peer(cluster.Recover{Order: m.Order, Answer: answer}) })
		case recoverystep.Pause:
			err = sleep.For(ctx, recoverystep.RetryInterval)
		default:
			return
		}
		m.Completed(err)
	}
}

func (s *Service) call(ctx context.Context, to recoverystep.Member, name string, body any) (err error) {
	if to.Self {
		_, err = members.Ask[bool](ctx, s.o.Members, to.ID, name, body)
	} else {
		_, err = members.AskAt[bool](ctx, s.o.Members, to.Address, name, body)
	}
	return err
}

func (s *Service) fenceSelf(ctx context.Context, _ *members.Request, reply io.Writer) error {
	if err := awaitPeer(ctx, func(answer func(error)) { s.o.Fence(cluster.Fence{Answer: answer}) }); err != nil {
		return err
	}
	return json.NewEncoder(reply).Encode(true)
}

// awaitPeer sends a request to the quorum peer and returns its answer.
func awaitPeer(ctx context.Context, send func(answer func(error))) error {
	result := make(chan error, 1)
	send(func(err error) { result <- err })
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
