package restore

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"path"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/backup"
	"github.com/troupekeeper/troupe/server/feature/clients"
	"github.com/troupekeeper/troupe/server/internal/access"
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

// Service restores backups. It is safe for concurrent use.
type Service struct {
	env          *feature.Env
	backups      *backup.Service
	clients      *clients.Service
	initialUsers *users.Table // those in users.initialFile; may be nil
	dir          string       // where the state before a restore is saved
	putBacks     feature.Slots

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
func New(env *feature.Env, backups *backup.Service, authors *clients.Service, initialUsers *users.Table) *Service {
	s := &Service{
		env: env, backups: backups, clients: authors, initialUsers: initialUsers, dir: path.Join(env.Config.Data.Dir, "troupe", "backups"),
		putBacks: feature.NewSlots("undeletes and subtree restores", 2), turn: make(chan struct{}, 1),
	}
	env.Members.Handle(callRestore, s.serveRestore)
	for _, name := range earlierRestoreCalls {
		env.Members.Handle(name, s.serveRestore)
	}
	members.HandleJSON(env.Members, callRestored, s.serveRestored)
	env.Members.Handle(callCapacity, s.serveCapacity)
	members.HandleJSON(env.Members, historyCall, env.Audit.Sessions)
	return s
}

// Start adds the routes. History counts as a snapshot, because it reveals the same values.
func (s *Service) Start() feature.Parts {
	env := s.env
	reads := func(r feature.Route) feature.Route {
		return r.EnabledBy("admin.snapshot.enabled", env.Config.Admin.SnapshotEnabled)
	}
	replaces := func(r feature.Route) feature.Route {
		return r.EnabledBy("admin.restore.enabled", env.Config.Admin.RestoreEnabled)
	}
	return feature.Parts{Routes: []feature.Route{
		env.Handle(getState, feature.Rule{Need: access.Viewer}, s.state),
		reads(env.Handle(GetHistory, feature.DataRule, s.history)),
		reads(env.HandleRaw(getValue, feature.DataRule, s.value)),
		reads(env.Handle(getDeleted, feature.DataRule, s.deleted)),
		replaces(env.HandleRaw(ReplaceAll, feature.DataRule, s.replaceAll)),
		replaces(env.HandleStream(ReplaceSubtree, feature.DataRule, s.replaceSubtree)),
		replaces(env.HandleStream(PutBack, feature.DataRule, s.undelete)),
	}}
}

// role returns the actor that receives actors.ReplaceState.
func (s *Service) role() *actor.PID {
	if s.env.Board == nil {
		return s.env.Runtime.System.NewLocalPID(actors.StandaloneName())
	}
	return s.env.Runtime.System.NewLocalPID(cluster.PeerName())
}

// epoch returns the leader's epoch, or 0 on a standalone server.
func (s *Service) epoch() uint32 {
	if s.env.Board == nil {
		return 0
	}
	return s.env.Board.Status().Epoch
}

// clientAddresses returns the addresses at which other machines reach the members' client ports.
func (s *Service) clientAddresses() (all []string) {
	status, _ := s.env.Ensemble()
	for _, m := range status.Members.Members {
		host, port := m.ClientAddress, m.ClientPort
		if port == 0 {
			host, port = m.SecureAddress, m.SecurePort
		}
		if host == "" || net.ParseIP(host).IsUnspecified() {
			host = m.Addresses[0].Host
		}
		if port != 0 {
			all = append(all, net.JoinHostPort(host, strconv.Itoa(port)))
		}
	}
	return all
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
// A *feature.Error means that the outcome is known; after any other error it is unknown.
func (s *Service) Restore(ctx context.Context, r Request, file io.Reader, onReport func(*Report)) (*Report, error) {
	leader, ok := s.env.Leader()
	if !ok {
		return nil, problem(http.StatusServiceUnavailable, fmt.Errorf("nothing was restored: %w", backup.ErrNoLeader))
	}
	answer, err := s.env.Members.Call(ctx, leader, callRestore, r, file)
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
			return nil, problem(http.StatusServiceUnavailable, fmt.Errorf("nothing was restored: the leader runs release 0.7 (%w); upgrade it, "+
				"or transfer leadership to a member that runs this release", err))
		case err != nil:
			return s.resolve(ctx, sum, err, onReport)
		case report.Undecided:
			return s.resolve(ctx, sum, errors.New(report.Error), onReport)
		case report.Error != "":
			return last, feature.Fail(report.Status, errors.New(report.Error))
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
