package server

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/call"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature/memory"
	"github.com/troupekeeper/troupe/server/feature/prefer"
)

// quorumPorts are this member's ports for the other servers.
type quorumPorts struct {
	network          link.Network
	quorum, election engine.Acceptor
}

// openNetwork prepares how this server talks to the others.
func (s *Server) openNetwork() error {
	s.ports.network, s.following.network = s.o.Network, s.o.Network
	if s.ports.network == nil {
		links := s.links()
		login, err := s.config.QuorumLogin(s.memberHosts, s.loginRead("peer"))
		if err != nil {
			return err
		}
		links.SASL = login
		source, err := links.Source(s.memberHosts, s.certificatesRead("peer"))
		if err != nil {
			return err
		}
		s.warnOfExpiry("peer", source)
		s.warnOfOmitted("peer", source)
		s.certificates.AddMember("members", source, s.ownHosts())
		network, err := links.NetworkOver(source)
		if err != nil {
			return err
		}
		s.ports.network = network
		if len(s.config.Follow.Servers) > 0 {
			return s.openFollowing(links, source)
		}
	}
	return nil
}

// openQuorumPorts binds the ports of this member's own line.
func (s *Server) openQuorumPorts() error {
	if err := s.openNetwork(); err != nil {
		return err
	}
	self, ok := s.config.Ensemble.Self()
	if !ok {
		return nil // the peer opens them if this server is a member, or becomes one
	}
	a := self.Addresses[0]
	host := a.Host
	if s.config.Ensemble.ListenOnAllIPs {
		host = ""
	}
	key := fmt.Sprintf("server.%d", self.ID)
	open := func(port int) (engine.Acceptor, error) {
		address := net.JoinHostPort(host, strconv.Itoa(port))
		acceptor, err := s.ports.network.Listen(address)
		var unknown *net.DNSError
		switch {
		case errors.As(err, &unknown):
			s.log.Warn().Str("component", "peer").Err(err).Msg(key + ": cannot resolve this server's own host name, so other servers " +
				"cannot reach it; retrying every second (quorumListenOnAllIPs=true avoids the lookup)")
			return nil, nil
		case err != nil:
			return nil, config.ListenError(key, address, err)
		}
		return acceptor, nil
	}
	var err error
	if s.ports.quorum, err = open(a.QuorumPort); err != nil {
		return err
	}
	s.ports.election, err = open(a.ElectionPort)
	if errors.Is(err, syscall.EADDRINUSE) && s.electionTries() != 1 {
		s.log.Warn().Str("component", "peer").Err(err).Msg("failed to bind the election port; retrying every second (electionPortBindRetry)")
		return nil
	}
	return err
}

// links is how this server connects to the others. Keep-alive finds a machine that is gone, so it is on unless the configuration turns
// it off.
func (s *Server) links() config.QuorumTLS {
	links := s.config.QuorumTLS
	links.NoKeepAlive = s.config.IsSet("tcpKeepAlive") && !s.config.Ensemble.TCPKeepAlive
	return links
}

// electionTries is how often the election port is tried; 0: for ever. Unless the configuration says so it is tried once, so that who
// has started a second server by mistake is told at once.
func (s *Server) electionTries() int {
	if !s.config.IsSet("electionPortBindRetry") {
		return 1
	}
	return s.config.Ensemble.ElectionBindRetry
}

// peerTimes are the times between members that the configuration sets. What it doesn't set is 0: the cluster's own are shorter than
// ZooKeeper's defaults, and find a lost member sooner.
func (s *Server) peerTimes(o *cluster.Options) {
	e := &s.config.Ensemble
	if s.config.IsSet("cnxTimeout") {
		o.ElectionDial = e.ConnectTimeout
	}
	if s.config.IsSet("quorumCnxnTimeoutMs") {
		o.ElectionSilence = e.QuorumConnTimeout
	}
	if s.config.IsSet("connectToLearnerMasterLimit") {
		o.LeaderDial = time.Duration(e.ConnectLimit) * s.config.Session.Tick
	}
}

func (p *quorumPorts) close() {
	if p.quorum != nil {
		p.quorum.Close()
	}
	if p.election != nil {
		p.election.Close()
	}
}

// memberHosts are the hosts of the members, by the configuration and by what is in effect.
func (s *Server) memberHosts() (hosts []string) {
	now := s.board.Status()
	for _, members := range [][]messages.Member{s.config.Ensemble.Membership.Members, now.Members.Members, now.Moved} {
		for _, m := range members {
			for _, a := range m.Addresses {
				hosts = append(hosts, a.Host)
			}
		}
	}
	for _, at := range s.config.Join.Hosts {
		hosts = append(hosts, text.Host(at))
	}
	return hosts
}

// startPeer spawns the quorum peer, which looks for its place in the ensemble. It doesn't wait for that: there may be no
// quorum for a long time.
func (s *Server) startPeer() (err error) {
	var incarnation [4]byte
	if _, err := io.ReadFull(s.o.Random, incarnation[:]); err != nil {
		return fmt.Errorf("generate an incarnation number: %w", err)
	}
	c, e := s.config, &s.config.Ensemble
	keeps, votes := c.KeepsPlace()
	o := cluster.Options{
		Self: link.Identity{
			ID:          messages.ServerID(e.MyID),
			Incarnation: uint64(s.o.Clock.WallMs())<<20 | uint64(binary.BigEndian.Uint32(incarnation[:])>>12),
		},
		Membership: e.Membership, Reconfig: e.ReconfigEnabled, SeekVote: keeps && votes, ListenOnAllIPs: e.ListenOnAllIPs,
		Several: link.SeveralOptions{AtOnce: e.ReachabilityCheck, Timeout: e.ReachabilityTimeout}, ElectionTries: s.electionTries(),
		Network: s.ports.network, QuorumAcceptor: s.ports.quorum, ElectionAcceptor: s.ports.election,
		Tick: c.Session.Tick, InitLimit: e.InitLimit, SyncLimit: e.SyncLimit, EpochWait: max(0, e.EpochWaitMax),
		CommitLogCount: c.Data.CommitLogCount, CommitLogBytes: memory.CommitLogBytes(), SnapshotFactor: c.Data.SnapshotSizeFactor,
		MaxSnapSyncs: e.MaxSnapSyncs, MaxDiffSyncs: e.MaxDiffSyncs, ObserverLog: e.SyncEnabled,
		ReadOnlyMode: c.Session.ReadOnlyMode, LeaderRefuses: !e.LeaderServes, HoldClients: e.HoldClients, LeaderTimeout: e.LeaderTimeout,
		ObserverReconnectDelay: e.ObserverReconnectDelay, ObserverElectionDelay: e.ObserverElectionDelay,
		NotifyMin: e.NotificationMin, NotifyMax: e.NotificationMax,
		Actors: &s.options, Auth: s.env.Auth, Store: s.store, Listeners: []*actor.PID{s.listener, s.loopbackListener}, Commands: s.commands,
		InProcess: s.loopbackListener, Board: s.board, Joined: c.Join.Joined, Moved: s.o.moved,
		Progress: s.recoveryProgress, Failed: s.fatal, Stopping: s.stopping.Load, Follow: s.followOptions(),
		MoveClients: func(own messages.Member) error { return s.client.Move(config.MemberClientListen(own)) },
	}
	if !c.Join.Joined { // a server that joins has waited for the others before it became a member
		o.BootstrapExpect = c.Join.BootstrapExpect
	}
	if o.JoinToken, err = c.JoinToken(); err != nil {
		return err
	}
	s.peerTimes(&o)
	prefer.Configure(s.env, &o, s.restores.Busy)
	if !e.Distributed() {
		s.asSoleMember(&o)
	}
	if o.Calls, err = s.connectCalls(o.Self, link.Several(o.Network, o.Several)); err != nil {
		return err
	}
	if o.Reconfig {
		if o.Files, err = s.membershipFiles(); err != nil {
			return err
		}
	}
	if s.o.Tune != nil {
		s.o.Tune(&o)
	}
	var once sync.Once
	o.Ready = func() { once.Do(func() { close(s.ready) }) }
	s.role, err = s.runtime.System.Root.SpawnNamed(cluster.NewPeer(s.runtime, o, &s.view), cluster.PeerName())
	return err
}

// connectCalls lets this server and the other members call each other.
func (s *Server) connectCalls(self link.Identity, network link.Network) (*actor.PID, error) {
	root := s.runtime.System.Root
	props := call.NewActor(s.runtime, call.Options{Self: self, Network: network, Accept: s.members.Accept})
	pid, err := root.SpawnNamed(props, "calls")
	if err == nil {
		s.calls = pid
		s.members.ShareNames(network)
		s.members.Connect(root, pid)
	}
	return pid, err
}

// membershipFiles takes charge of the configuration files; nil if the members don't stand in files that this server may
// change.
func (s *Server) membershipFiles() (cluster.MembershipFiles, error) {
	if _, real := s.o.FS.(disk.OSFS); !real || !s.config.Ensemble.ReconfigEnabled {
		return nil, nil
	}
	files, err := config.NewMembershipFiles(s.config, s.o.FS)
	if errors.Is(err, config.ErrNoMembershipFile) && s.config.Join.Joined {
		return nil, nil // it never had one
	}
	if errors.Is(err, config.ErrNoMembershipFile) {
		s.log.Warn().Err(err).Msg("membership changes are stored only in the data directory")
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return files, nil
}

// Ready is closed when the server serves clients for the first time. A member of an ensemble waits for a quorum.
func (s *Server) Ready() <-chan struct{} { return s.ready }

// Serving tells whether clients are served at the moment, and in which role.
func (s *Server) Serving() (role stage.Role, ok bool) {
	v := s.view.Load()
	if v == nil {
		return 0, false
	}
	return v.Role, true
}

// transferPoll is how often the outcome of a leadership transfer is looked for.
const transferPoll = 2 * time.Millisecond

// MoveLeader transfers leadership, while this server has it, to another voter; 0: to the one that is furthest. It returns
// when this server follows that one. Clients stay connected and no request fails. If this server's disk is too slow to take part, its own
// clients are disconnected, and MoveLeader returns when a quorum follows the successor. If the next leader is another server than the
// requested one, it returns an error. The members ignore leader.prefer for ten minutes.
func (s *Server) MoveLeader(ctx context.Context, to messages.ServerID) error {
	err := s.moveLeader(ctx, to)
	if err == nil {
		st := s.board.Status()
		prefer.HoldLeader(ctx, s.env, cmp.Or(to, st.OtherLeader, st.Leader), prefer.AfterMove)
	}
	return err
}

// moveLeader is MoveLeader without an effect on leader.prefer.
func (s *Server) moveLeader(ctx context.Context, to messages.ServerID) error {
	move := leaderMove{to: to, epoch: s.board.Status().Epoch}
	answer := make(chan error, 1) // receives nothing if the term ends for another reason first
	s.runtime.System.Root.Send(s.role, zab.TransferLeadership{To: to, Done: func(err error) { answer <- err }})
	poll := time.NewTicker(transferPoll)
	defer poll.Stop()
	deadline := s.o.Clock.MonoUs() + zab.TransferLimit.Microseconds()
	for {
		st := s.board.Status()
		move.overdue = s.o.Clock.MonoUs() > deadline
		if done, err := move.outcome(st, s.leftBehind(st)); done {
			return err
		}
		select {
		case err := <-answer:
			if move.accepted = err == nil; !move.accepted {
				return err
			}
		case <-poll.C:
		case <-ctx.Done():
			return fmt.Errorf("timed out waiting for the successor to become leader: %w", ctx.Err())
		}
	}
}

// leaderMove is a call of MoveLeader in progress.
type leaderMove struct {
	to       messages.ServerID
	epoch    uint32 // when the call began
	accepted bool   // the leader has finished its term for this transfer
	overdue  bool   // zab.TransferLimit has passed
}

// outcome decides from this server's status whether the call is over.
func (m leaderMove) outcome(st cluster.Status, leftBehind bool) (done bool, err error) {
	wanted := func(leader messages.ServerID) bool {
		return leader != 0 && leader != st.ID && (m.to == 0 || leader == m.to)
	}
	established := st.Phase == zab.PhaseBroadcast && st.State != messages.Looking
	switch {
	case established && wanted(st.Leader) && (m.accepted || m.overdue):
		return true, nil
	case m.overdue && leftBehind && wanted(st.OtherLeader):
		return true, nil
	case m.overdue && established && st.Epoch > m.epoch:
		return true, fmt.Errorf("the leadership transfer was interrupted by an election, and server %d is now the leader", st.Leader)
	}
	return false, nil
}

// leftBehind reports whether this server is not going to follow a successor soon.
func (s *Server) leftBehind(st cluster.Status) bool {
	return st.State == messages.Looking || s.runtime.DiskStall().Age > 0
}

// transferLeadership lets another server lead before this one stops, so that the others need not find out by silence that it
// is gone. If the transfer fails, they do. Half of the transfer's limit is enough to announce the successor, which the others then elect
// without this server.
func (s *Server) transferLeadership() {
	if s.board == nil || s.role == nil {
		return
	}
	if role, ok := s.Serving(); !ok || role != stage.RoleLeader {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), max(s.board.Status().TransferLimit, zab.TransferLimit)/2)
	defer cancel()
	if err := s.moveLeader(ctx, 0); err != nil {
		s.log.Info().Str("component", "peer").Msg("failed to transfer leadership before shutdown: " + err.Error())
	}
}
