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
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/backup"
	"github.com/troupekeeper/troupe/server/members"
)

// Names of the calls between members.
const (
	// callRestore has a name that release 0.7 does not know. Its leader must not perform a restore, because it would revive old
	// passwords and open private subtrees.
	callRestore  = "restore.protected"
	callRestored = "restored"
	callCapacity = "restore.capacity"
)

// earlierRestoreCalls are the names under which members of 0.7 make callRestore.
var earlierRestoreCalls = []string{"restore", "supersede", "restore.keep-users"}

// Options connect a Service to its server.
type Options struct {
	Members *members.Calls
	Root    *actor.RootContext
	Role    *actor.PID // receives actors.ReplaceState
	View    func() *actors.View
	Leader  func() (id messages.ServerID, ok bool)
	Epoch   func() uint32 // returns the leader's epoch; 0 on a standalone server
	Store   *persistence.Store
	FS      disk.FS
	Dir     string // where the state before a restore is saved
	Archive string // directory of backups and archived logs; if "", only Store is used
	Clock   engine.Clock
	Release string
	Backups *backup.Service
	Keeper  *stage.Keeper
	// Connect opens a session on this server, retrying until the context is done. If it is nil, a restore does not wait for new sessions.
	Connect func(context.Context) (*client.Client, error)
	Stalled func() bool     // reports whether this server's disk has stalled; may be nil
	Clients func() []string // returns the members' client addresses; may be nil

	FollowerCommit bool // the leader's tree may lack answered writes
	// Keys decrypts the files in Archive. It may be nil.
	Keys *encryption.Keys
	// InitialUsers are the users in users.initialFile. It may be nil.
	InitialUsers *users.Table
}

// Service restores backups. It is safe for concurrent use.
type Service struct {
	o       Options
	current atomic.Pointer[progress] // nil unless this server is performing a restore
	started atomic.Int64
	turn    chan struct{} // holds a token while a restore or a dry run has a tree in memory
	uploads atomic.Int64  // numbers the files of uploaded backups
	tidy    sync.Once     // removes the uploads that a crash has left
	mu      sync.Mutex
	last    done
}

// Started returns how many restores this server has proposed as the leader. Each of them ends with an election.
func (s *Service) Started() int64 { return s.started.Load() }

// Busy reports whether this server is performing a restore or a dry run, which a change of leader would abort.
func (s *Service) Busy() bool { return s.current.Load() != nil || len(s.turn) > 0 }

// New creates a server's Service and registers its handlers for calls from other members.
func New(o Options) *Service {
	s := &Service{o: o, turn: make(chan struct{}, 1)}
	o.Members.Handle(callRestore, s.serveRestore)
	for _, name := range earlierRestoreCalls {
		o.Members.Handle(name, s.serveRestore)
	}
	members.HandleJSON(o.Members, callRestored, s.serveRestored)
	o.Members.Handle(callCapacity, s.serveCapacity)
	return s
}

// Request holds the parameters of a restore.
type Request struct {
	DryRun bool  `json:"dry_run,omitempty"`
	Bytes  int64 `json:"bytes,omitempty"` // size of the file; 0 if unknown
	// Once is for scripts that send the same restore to each server in turn. The restore is performed only once for all of them.
	Once bool `json:"once,omitempty"`
	// KeepUsers keeps the current users and protections, instead of restoring those in the backup. nil means true, except in a rebuild.
	KeepUsers *bool `json:"keep_users,omitempty"`
	// AtMs or AtZxid selects a point in history instead of a file, by Unix milliseconds or by its last transaction.
	AtMs   int64         `json:"at_ms,omitempty"`
	AtZxid messages.Zxid `json:"at_zxid,omitempty"`
}

// Restore forwards a backup to the leader and calls onReport with each of the leader's reports, in order. It returns the last report.
// An *Error means that the outcome is known; after any other error it is unknown.
func (s *Service) Restore(ctx context.Context, r Request, file io.Reader, onReport func(*Report)) (*Report, error) {
	leader, ok := s.o.Leader()
	if !ok {
		return nil, problem(http.StatusServiceUnavailable, fmt.Errorf("nothing was restored: %w", backup.ErrNoLeader))
	}
	answer, err := s.o.Members.Call(ctx, leader, callRestore, r, file)
	if err != nil {
		return nil, problem(http.StatusServiceUnavailable, fmt.Errorf("nothing was restored: %w", err))
	}
	defer answer.Close()
	in := json.NewDecoder(bufio.NewReader(answer))
	for sum, last := (&Report{}), (*Report)(nil); ; {
		report := &Report{}
		switch err := in.Decode(report); {
		case errors.Is(err, io.EOF) && last != nil && r.DryRun:
			return last, nil
		case errors.Is(err, members.ErrUnknownCall):
			return nil, problem(http.StatusServiceUnavailable, fmt.Errorf("nothing was restored: the leader, %w; upgrade it, or transfer "+
				"leadership to a member that runs this release", err))
		case err != nil:
			return s.resolve(ctx, sum, err, onReport)
		case report.Undecided:
			return s.resolve(ctx, sum, errors.New(report.Error), onReport)
		case report.Error != "":
			return last, &Error{report.Status, errors.New(report.Error)}
		}
		last = report
		sum.Add(report)
		if onReport(report); report.Outcome != nil {
			return last, nil
		}
	}
}

// serveRestore handles a member's restore request on the leader.
func (s *Service) serveRestore(ctx context.Context, r *members.Request, answer io.Writer) error {
	var q Request
	if err := r.Read(&q); err != nil {
		return err
	}
	out := json.NewEncoder(answer)
	p := &progress{send: func(report *Report) { _ = out.Encode(report) }} // a caller that has disconnected must not affect the restore
	watching, stop := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() { s.watch(watching, p) })
	defer watcher.Wait()
	defer stop()
	outcome, err := s.execute(ctx, &q, r, p)
	switch last := (&Report{Outcome: outcome}); {
	case err != nil:
		last.Fail(err)
		p.emit(last)
	case outcome != nil:
		p.emit(last)
	}
	return nil
}
