package server

import (
	"crypto/rand"
	"encoding/binary"
	"fmt"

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
	return persistence.ImportOptions{
		Member: c.Ensemble.Distributed(), Follows: len(c.Follow.Servers) > 0, Emulate353TTL: c.Nodes.Emulate353TTL,
		IgnoreDigests: !c.Data.DigestEnabled, RefusePartial: true,
	}
}

func (s *Server) importOptions() persistence.ImportOptions {
	o := importOptions(s.config)
	o.Done = s.imported
	return o
}

func (s *Server) imported(p *persistence.Import) {
	s.log.Info().Str("component", "recovery").Str("snapshot", p.Snapshot).Int64("replayed", p.Replayed).Int64("digests_checked", p.Checked).
		Int("nodes", p.Tree.Summary().Nodes).Int("sessions", p.Tree.SessionCount()).Stringer("zookeeper_zxid", p.Last).Stringer("zxid", p.Zxid).
		Str("digest", fmt.Sprintf("%016x", p.Digest)).Int64("ms", p.Took.Milliseconds()).
		Msg("imported ZooKeeper's data; the original files are unchanged, keep them until you have verified the data")
}
