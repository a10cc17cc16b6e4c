package server

import (
	"cmp"
	"fmt"
	"net"
	"path"
	"strconv"
	"time"

	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/config"
)

// following holds the state for following a ZooKeeper ensemble (followZookeeper).
type following struct {
	network link.Network   // connects to the ZooKeeper servers
	login   sasl.Mechanism // authenticates this server to them; nil without SASL
	active  bool           // this server has not taken over yet
}

// asMember reports whether this server runs as an ensemble member. A standalone server that follows ZooKeeper also runs as a member,
// and continues to do so until its next restart, so that its clients stay connected during the takeover.
func (s *Server) asMember() bool { return s.config.Ensemble.Distributed() || s.following.active }

// openFollowing prepares the connections to the ZooKeeper servers. They use the same settings as connections between members, except
// that the SASL login is separate and TLS can be disabled.
func (s *Server) openFollowing(links config.QuorumTLS, source *tlsconfig.Source) (err error) {
	if links.SASL != nil {
		s.following.login, links.SASL = links.SASL.Client, nil
	}
	if s.config.Follow.Plaintext {
		source = nil
	}
	s.following.network, err = links.NetworkOver(source)
	return err
}

// checkTakenOver returns an error if the configuration has stopped following ZooKeeper before the takeover.
func checkTakenOver(fsys disk.FS, c *config.Config) error {
	mark, _ := persistence.ReadFollowing(fsys, c.Data.Dir) // loadFollowing reports the error
	if len(c.Follow.Servers) > 0 || (mark.State != persistence.FollowingCopy && mark.State != persistence.FollowingDiffers) {
		return nil
	}
	return c.Wrong("followZookeeper", fmt.Sprintf("must be set: %s holds a copy of a ZooKeeper ensemble's data, and no takeover has "+
		"happened. Restore the previous configuration and run troupe takeover, or move that directory away", path.Join(c.Data.Dir, "troupe")))
}

// loadFollowing determines whether this server must still follow ZooKeeper.
func (s *Server) loadFollowing() error {
	mark, err := s.store.Following()
	if err == nil {
		err = checkTakenOver(s.o.FS, s.config)
	}
	if err != nil {
		return err
	}
	configured := len(s.config.Follow.Servers) > 0
	log := s.log.With().Str("component", "peer").Logger()
	if mark.State == persistence.FollowingOver && configured {
		log.Info().Stringer("zxid", mark.Zxid).Msg("followZookeeper is ignored because this server has already taken over; remove the setting")
	}
	s.following.active = configured && mark.State != persistence.FollowingOver
	if !s.asMember() {
		s.board = nil
	}
	if s.following.active && s.options.LocalSessions {
		s.options.LocalSessions = false
		log.Warn().Msg("localSessionsEnabled is ignored while this server follows ZooKeeper, because ZooKeeper cannot know about such sessions")
	}
	return nil
}

// followOptions returns the options for following ZooKeeper, or nil if this server does not follow one.
func (s *Server) followOptions() *cluster.FollowOptions {
	if !s.following.active {
		return nil
	}
	c, f := s.config, &s.config.Follow
	tick := c.Session.Tick
	o := zookeeper.Options{
		Self: f.Observer(), Servers: f.Servers, Network: s.following.network, Login: s.following.login,
		InitLimit: time.Duration(cmp.Or(c.Ensemble.InitLimit, config.UsualInitLimit)) * tick,
		SyncLimit: time.Duration(cmp.Or(c.Ensemble.SyncLimit, config.UsualSyncLimit)) * tick,
	}
	if c.IsSet("jute.maxbuffer") {
		o.MaxBuffer = int(c.Limits.FrameMax)
	}
	if c.Ensemble.Distributed() {
		o.Members = c.Ensemble.Membership.String()
	}
	return &cluster.FollowOptions{ZooKeeper: o, IgnoreDigests: !c.Data.DigestEnabled}
}

// TakeOver makes this server stop following its ZooKeeper ensemble. It returns immediately; see zookeeper.TakeOver for the result.
func (s *Server) TakeOver(m zookeeper.TakeOver) { s.runtime.System.Root.Send(s.role, m) }

// asSoleMember makes a standalone server the only member of an ensemble. No other member will join, so the quorum and election ports
// are not opened.
func (s *Server) asSoleMember(o *cluster.Options) {
	const id = 1
	o.Self.ID, o.Alone, o.Reconfig, o.LeaderRefuses = id, true, false, false
	o.InitLimit, o.SyncLimit = cmp.Or(o.InitLimit, config.UsualInitLimit), cmp.Or(o.SyncLimit, config.UsualSyncLimit)
	own := messages.Member{ID: id, Addresses: []messages.MemberAddress{{Host: "localhost", QuorumPort: 2888, ElectionPort: 3888}}}
	if host, port, err := net.SplitHostPort(s.ClientAddress()); err == nil {
		own.ClientAddress = host
		own.ClientPort, _ = strconv.Atoi(port)
	}
	o.Membership = messages.Membership{Members: []messages.Member{own}}
}
