package restore

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/backup"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/members"
)

// What members ask each other for.
const (
	callRestore = "restore"
	// callSupersede is callRestore under a name that earlier releases do not know: their restores take counters back.
	callSupersede = "supersede"
	callRestored  = "restored"
)

// Options say which server this is.
type Options struct {
	Members *members.Calls
	Root    *actor.RootContext
	Role    *actor.PID // takes actors.ReplaceState
	View    func() *actors.View
	Leader  func() (id messages.ServerID, ok bool)
	Epoch   func() uint32 // of the leader; 0 on a server that runs alone
	Store   *persistence.Store
	FS      disk.FS
	Dir     string // where the state before a restore is saved
	Archive string // where backups and copies of the log are; "": there are none but in Store
	Clock   engine.Clock
	Release string
	Backups *backup.Service
	// Connect opens a session on this server, retrying until the context ends. With nil a restore does not wait for new sessions.
	Connect func(context.Context) (*client.Client, error)
}

// Service restores backups. Any goroutine may use it.
type Service struct {
	o    Options
	busy atomic.Bool
	mu   sync.Mutex
	last done
}

// New makes the Service of a server, which from then on answers the other members.
func New(o Options) *Service {
	s := &Service{o: o}
	o.Members.Handle(callRestore, s.answer)
	o.Members.Handle(callSupersede, s.answer)
	o.Members.Handle(callRestored, s.answerRestored)
	return s
}

// Request is what is wanted of a restore.
type Request struct {
	DryRun bool  `json:"dry_run,omitempty"`
	Bytes  int64 `json:"bytes,omitempty"` // of the file; 0: unknown
	// Once is for scripts that ask each server for the same restore, one after the other: it is carried out once for all of them.
	Once bool `json:"once,omitempty"`
	// AtMs or AtZxid ask for the state of a moment, in place of a file: milliseconds since 1970, or its last transaction.
	AtMs   int64         `json:"at_ms,omitempty"`
	AtZxid messages.Zxid `json:"at_zxid,omitempty"`
}

// Restore passes a backup on to the leader, and its reports to told, in order. The last one is the result. An *Error is what the leader
// says; any other error means that nobody knows how far it has come.
func (s *Service) Restore(ctx context.Context, r Request, file io.Reader, told func(*Report)) (*Report, error) {
	leader, ok := s.o.Leader()
	if !ok {
		return nil, problem(http.StatusServiceUnavailable, fmt.Errorf("nothing was restored: %w", backup.ErrNoLeader))
	}
	call := callSupersede
	if r.DryRun {
		call = callRestore
	}
	answer, err := s.o.Members.Call(ctx, leader, call, r, file)
	if err != nil {
		return nil, problem(http.StatusServiceUnavailable, fmt.Errorf("nothing was restored: %w", err))
	}
	defer answer.Close()
	in := json.NewDecoder(bufio.NewReader(answer))
	for last := (*Report)(nil); ; {
		report := &Report{}
		switch err := in.Decode(report); {
		case errors.Is(err, io.EOF) && last != nil:
			return last, nil
		case errors.Is(err, members.ErrEarlierRelease):
			return nil, problem(http.StatusServiceUnavailable, fmt.Errorf("nothing was restored: the leader, %w; update it, or "+
				"let a member of this release lead", err))
		case err != nil:
			return last, err
		case report.Error != "":
			return last, &Error{report.Status, errors.New(report.Error)}
		}
		last = report
		told(report)
	}
}

// Restored tells whether the restore of a zxid is part of the ensemble's data.
func (s *Service) Restored(ctx context.Context, zxid messages.Zxid) (bool, error) {
	leader, ok := s.o.Leader()
	if !ok {
		return false, problem(http.StatusServiceUnavailable, backup.ErrNoLeader)
	}
	return members.Ask[bool](ctx, s.o.Members, leader, callRestored, zxid)
}

// answerRestored is for a leader that serves: what it has is history.
func (s *Service) answerRestored(ctx context.Context, r *members.Request, answer io.Writer) error {
	var zxid messages.Zxid
	if err := r.Read(&zxid); err != nil {
		return err
	}
	if !s.leads() {
		return backup.ErrNoLeader
	}
	restored, err := s.o.Store.Replaced(zxid)
	if err == nil && restored && s.sessionDelay() > 0 {
		err = s.trySession(ctx, reportInterval)
	}
	if err != nil {
		return err
	}
	return json.NewEncoder(answer).Encode(restored)
}

// answer is what a leader does for a member.
func (s *Service) answer(ctx context.Context, r *members.Request, answer io.Writer) error {
	var q Request
	if err := r.Read(&q); err != nil {
		return err
	}
	out := json.NewEncoder(answer)
	say := func(report *Report) { _ = out.Encode(report) } // who doesn't listen any more has no say either
	outcome, err := s.carryOut(ctx, &q, r, say)
	switch {
	case err != nil:
		say(&Report{Error: err.Error(), Status: statusOf(err)})
	case outcome != nil:
		say(&Report{Outcome: outcome})
	}
	return nil
}
