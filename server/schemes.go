package server

import (
	"slices"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/security/users"
)

// schemes returns the authentication schemes other than ip and digest. These are the embedding application's providers, "ensemble" if
// the ensemble has a name, and "x509" and "sasl" if they are configured and the application does not provide them.
func (s *Server) schemes() ([]auth.Provider, error) {
	list := slices.Clone(s.o.Providers)
	if s.config.AsksForEnsembles() {
		list = append(list, &auth.Ensemble{Names: s.config.Access.EnsembleNames, Claimed: s.ensembleClaimed})
	}
	has := func(scheme string) bool {
		return slices.ContainsFunc(list, func(p auth.Provider) bool { return p.Scheme() == scheme })
	}
	if !has(auth.SchemeX509) {
		scheme, err := s.config.X509Scheme()
		if err != nil {
			return nil, err
		}
		if scheme != nil {
			list = append(list, scheme)
		}
	}
	if c := s.config; c.UsesClientTLS() && !has(c.ClientCerts.Provider) {
		return nil, c.Wrong("ssl.authProvider", "unknown scheme: use x509, or a scheme provided by the application that embeds the server")
	}
	if has(auth.SchemeSASL) {
		return list, nil
	}
	scheme, err := s.config.SASLScheme(s.loginRead("listener"))
	if err != nil {
		return nil, err
	}
	if scheme == nil { // a user can be stored at any time
		scheme = s.config.StoredUsersScheme()
		scheme.OnlyForUsers = !s.config.SASL.StoredUsers && s.config.SASL.InitialUsers == ""
	}
	scheme.Users = new(users.Directory)
	return append(list, scheme), nil
}

// loginRead returns a function that logs the result of reloading a component's JAAS configuration.
func (s *Server) loginRead(component string) func(error) {
	return func(err error) {
		if err != nil {
			s.log.Error().Str("component", component).Err(err).Msg("failed to reload the JAAS configuration; keeping the previous one")
			return
		}
		s.log.Info().Str("component", component).Msg("reloaded the JAAS configuration")
	}
}

func (s *Server) ensembleClaimed(peer auth.Peer, name string, claim auth.EnsembleClaim) {
	m := s.runtime.Metrics
	switch claim {
	case auth.EnsembleMatched:
		m.EnsembleAuthSuccess.Inc()
	case auth.EnsembleUnnamed:
		m.EnsembleAuthSkip.Inc()
	case auth.EnsembleMismatched:
		m.EnsembleAuthFail.Inc()
		engine.Limited(s.runtime).On(&s.log, zerolog.WarnLevel, "ensemble").Str("client", peer.Remote).Str("wanted", name).
			Msg("disconnected a client that requested a different ensemble name (ensembleAuthName)")
	}
}
