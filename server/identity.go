package server

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/config"
)

// identifyStandalone gives a standalone server an ensemble id, which is recorded in its backups. The id is stored as unconfirmed, so
// the server can still become a member of any ensemble. If the server becomes that ensemble's first leader, the ensemble adopts the id.
func (s *Server) identifyStandalone() error {
	if err := checkStandalone(s.o.FS, s.config); err != nil || s.asMember() {
		return err
	}
	identity := s.store.Identity()
	if identity.Roster.Ensemble != 0 {
		return nil
	}
	var b [8]byte
	if _, err := io.ReadFull(s.o.Random, b[:]); err != nil {
		return fmt.Errorf("generate an ensemble id: %w", err)
	}
	identity.Roster = messages.Roster{Ensemble: messages.EnsembleID(binary.BigEndian.Uint64(b[:]) | 1), CreatedMs: s.o.Clock.WallMs()}
	err := s.store.SetIdentity(identity)
	if errors.Is(err, disk.ErrFull) {
		s.log.Warn().Err(err).Msg("failed to store an ensemble id; backups will have no id until the next start")
		return nil
	}
	return err
}

// checkStandalone returns an error if a member would start standalone, and so accept writes next to its ensemble's leader. A server without
// an id runs on a copy, or is being detached on purpose.
func checkStandalone(fsys disk.FS, c *config.Config) error {
	if c.Ensemble.Distributed() || c.Pending() || !c.Ensemble.HasID {
		return nil
	}
	stored, _ := persistence.ReadAffiliation(fsys, c.Data.Dir) // the start reports damaged files
	// A proposal may have been committed. Up to release 0.7, the file may be missing or have any list.
	others := slices.Concat(stored.Kept.Current.Voters(), stored.Kept.Proposed.Voters())
	if stored.Kept.Current.Version == 0 {
		for _, e := range stored.Identity.Roster.Entries {
			others = append(others, e.Server)
		}
	}
	slices.Sort(others)
	others = slices.DeleteFunc(slices.Compact(others), func(id messages.ServerID) bool { return int(id) == c.Ensemble.MyID })
	if len(others) == 0 || !stored.Identity.Member || stored.Standalone {
		return nil
	}
	return fmt.Errorf("the configuration is that of a standalone server, but %s belongs to an ensemble with %s: restore the server.N lines "+
		"or, to shrink the ensemble to one server, add standaloneEnabled=false. To run standalone instead, stop all other members "+
		"permanently, and remove this server's myid", c.Data.Dir, text.Servers(others))
}

// discardStandalone empties the data directory of an ensemble member if a standalone server without any write has left it. The sessions
// in its log would otherwise count as a history that conflicts with those of the other members.
func (s *Server) discardStandalone() error {
	if !s.config.Ensemble.Distributed() {
		return nil
	}
	unused := persistence.OpenUnused(s.o.FS, s.config.Data.Dir, s.config.Data.LogDir)
	if unused == nil {
		return nil
	}
	if !unused.Served {
		return unused.Close()
	}
	return errors.Join(s.discard(unused), unused.Close())
}

func (s *Server) discard(unused *persistence.Unused) error {
	s.log.Info().Str("component", "recovery").Str("dataDir", s.config.Data.Dir).
		Msg("no client has ever written to this data directory; emptying it so that the server starts as a member without data")
	return unused.Discard()
}
