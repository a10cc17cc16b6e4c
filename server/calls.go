package server

import (
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature/join"
	"github.com/troupekeeper/troupe/server/members"
)

// callOptions specifies which servers this one can call, and which may call it.
func (s *Server) callOptions() members.Options {
	e := &s.config.Ensemble
	if !e.Distributed() {
		return members.Options{}
	}
	log := s.log.With().Str("component", "calls").Logger()
	limiter := engine.NewLimitedLogger(log, 1, time.Minute, time.Now)
	return members.Options{
		Self: messages.ServerID(e.MyID),
		Members: func() messages.Membership {
			if now := s.board.Status().Members; len(now.Members) > 0 {
				return now
			}
			return e.Membership
		},
		Former: s.otherKnownMembers,
		// A certificate does not prove that its holder has the join token, so an ensemble that has one always dials back.
		Authenticated: s.linksAuthenticated() && s.config.Join.Token == "" && s.config.Join.TokenFile == "",
		Refused: func(name, remote string, reason error) {
			s.audit.Server("memberCall:"+name, true)
			limiter.On(&log, zerolog.WarnLevel, name).Str("call", name).Str("remote", remote).Err(reason).
				Msg("refused a call that only members may make")
		},
	}
}

// otherKnownMembers returns the entries of the former, proposed and configured memberships.
func (s *Server) otherKnownMembers() []messages.Member {
	known := slices.Concat(join.FormerMembers(s.store).Members, s.config.Ensemble.Membership.Members)
	if c := s.board.Status().Candidacy; c != nil {
		known = append(known, c.Proposed.Members...)
	}
	return known
}

// linksAuthenticated reports whether every incoming link has to authenticate with quorum SASL or a certificate. A network that an
// embedding program supplies ignores these settings.
func (s *Server) linksAuthenticated() bool {
	sasl, tls := &s.config.QuorumSASL, &s.config.QuorumTLS
	return s.o.Network == nil && (sasl.Enabled && sasl.ServerRequired || tls.Enabled && !tls.AcceptPlain && tls.ClientAuth == "NEED")
}
