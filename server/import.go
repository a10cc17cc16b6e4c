package server

import (
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/config"
)

// ImportStore returns the options with which a server with this configuration opens its data directory. It is for tools that import
// ZooKeeper's data before the server's first start.
func ImportStore(c *config.Config) persistence.StoreOptions {
	var id [8]byte
	_, _ = rand.Read(id[:]) // never fails
	return persistence.StoreOptions{
		FS: disk.OSFS{}, DataDir: c.Data.Dir, LogDir: c.Data.LogDir, NewDatabaseID: binary.BigEndian.Uint64(id[:]) | 1,
		TrustEmpty: c.Data.SnapTrustEmpty, MustExist: true, Compress: c.Data.SnapCompression != "", Import: importOptions(c),
	}
}

// importOptions returns the options for importing ZooKeeper's data from a dataDir that has no Troupe data yet.
func importOptions(c *config.Config) persistence.ImportOptions {
	o := persistence.ImportOptions{
		Member: c.Ensemble.Distributed(), Follows: len(c.Follow.Servers) > 0, Emulate353TTL: c.Nodes.Emulate353TTL,
		IgnoreDigests: !c.Data.DigestEnabled, RefusePartial: true,
	}
	o.RefuseAboveQuota = !c.IsSet("enforceQuota") && !o.Follows // the takeover checks the data of a server that follows
	if n, err := strconv.ParseUint(c.Data.AllowPartialAt, 0, 64); err == nil {
		zxid := messages.Zxid(n)
		o.AllowPartialAt = &zxid
	}
	return o
}

// prepareDataDir runs before the store is opened, and returns the store's import options.
func (s *Server) prepareDataDir() (persistence.ImportOptions, error) {
	o, err := s.prepareImport()
	if err != nil {
		return o, err
	}
	return o, s.discardStandalone()
}

// prepareImport reads ZooKeeper's data if this start will import it, and returns the options for the store. It writes nothing, so a
// refused start leaves no directory and no membership behind.
func (s *Server) prepareImport() (persistence.ImportOptions, error) {
	o := ImportStore(s.config)
	o.FS, o.Import.Done = s.o.FS, s.imported
	var stopProbes func()
	p, err := persistence.PrepareImport(o, s.o.Clock.MonoUs, func(step persistence.Progress) {
		if stopProbes == nil {
			s.log.Info().Str("component", "recovery").Msg("reading ZooKeeper's data")
			stopProbes = s.serveEarlyProbes("waiting for the import of ZooKeeper's data", func() string { return "" })
		}
		s.recoveryProgress(step)
	})
	if stopProbes != nil {
		stopProbes()
	}
	if p != nil && err != nil {
		s.reportImport(p)
	}
	o.Import.Prepared = p
	return o.Import, err
}

// reportImport logs the findings that troupe import prints.
func (s *Server) reportImport(p *persistence.Import) {
	log := s.log.With().Str("component", "recovery").Logger()
	for _, text := range p.Missing {
		log.Warn().Msg("ZooKeeper's data may be incomplete: " + text)
	}
	for _, text := range slices.Concat(p.Notices, ReviewImport(p, s.config, true).Advice) {
		log.Warn().Msg(text)
	}
}

func (s *Server) imported(p *persistence.Import) {
	s.reportImport(p)
	s.log.Info().Str("component", "recovery").Str("snapshot", p.Snapshot).Int64("replayed", p.Replayed).Int64("digests_checked", p.Checked).
		Int("nodes", p.Tree.Summary().Nodes).Int("sessions", p.Tree.SessionCount()).Stringer("zookeeper_zxid", p.Last).Stringer("zxid", p.Zxid).
		Str("digest", fmt.Sprintf("%016x", p.Digest)).Int64("ms", p.Took.Milliseconds()).
		Msg("imported ZooKeeper's data; the original files are unchanged, keep them until you have verified the data. " +
			"Backups of version-2 miss all later writes: replace them with troupe backup")
}
