package server

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature/status"
)

// warnOfExpiry logs a warning for each of a component's certificate files that has expired or expires soon. source may be nil.
func (s *Server) warnOfExpiry(component string, source *tlsconfig.Source) {
	if source == nil {
		return
	}
	now := time.Now()
	for _, e := range source.Expires() {
		if text := expiryWarning(e, now); text != "" {
			s.log.Warn().Str("component", component).Time("ends", e.Ends).Msg(text)
		}
	}
}

// warnOfOmitted logs a warning for each certificate in a component's truststore that is not trusted. source may be nil.
func (s *Server) warnOfOmitted(component string, source *tlsconfig.Source) {
	if source == nil {
		return
	}
	source.ReportOmitted(func(err error) {
		s.log.Warn().Str("component", component).Err(err).Msg("ignoring a certificate in the truststore; peers that depend on it are rejected")
	})
}

// expiryWarning returns the warning for a file, or "" if it does not expire soon.
func expiryWarning(e tlsconfig.Expiry, now time.Time) string {
	left := e.Ends.Sub(now)
	due, _ := e.Margins()
	switch {
	case left < 0 && errors.Is(e.What, tlsconfig.ErrTrust): // members keep trusting it, but other ports do not
		return fmt.Sprintf("%v: %s has expired: renew the file", e.What, e.File)
	case left < 0:
		return fmt.Sprintf("%v: %s has expired, so new connections fail: renew the file", e.What, e.File)
	case left < due:
		return fmt.Sprintf("%v: %s expires in %s: renew the file", e.What, e.File, status.Span(left))
	}
	return ""
}

// ownHosts returns a function that lists this member's hosts, both in the configuration and in the membership that is in effect.
func (s *Server) ownHosts() func() []string {
	board := s.board
	configured, _ := s.config.Ensemble.Self()
	id := messages.ServerID(s.config.Ensemble.MyID)
	return func() (hosts []string) {
		now := board.Status()
		for _, m := range slices.Concat([]messages.Member{configured}, now.Members.Members, now.Moved) {
			for _, a := range m.Addresses {
				if m.ID == id && !slices.Contains(hosts, a.Host) {
					hosts = append(hosts, a.Host)
				}
			}
		}
		return hosts
	}
}

// certificatesRead returns a function that logs the result of reloading a component's certificates.
func (s *Server) certificatesRead(component string) func(error) {
	return func(err error) {
		if err != nil {
			s.log.Error().Str("component", component).Err(err).Msg("failed to reload the changed certificate files; new connections use the " +
				"previous certificates")
			return
		}
		s.log.Info().Str("component", component).Msg("reloaded the changed certificate files; new connections use them")
	}
}
