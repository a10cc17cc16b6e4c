package persistence

import (
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/troupekeeper/troupe/persistence/zookeeper"
)

// ErrPartialImport indicates that some of ZooKeeper's data may be missing.
var ErrPartialImport = errors.New("ZooKeeper's data appears to be incomplete")

const findLogRemedy = "Set dataDir and dataLogDir to the values that ZooKeeper used and mount both (the official image keeps the log in " +
	"/datalog), or use the files of another member"

// Partial returns an ErrPartialImport with the evidence and the remedy if transactions may be missing, and nil otherwise.
func (p *Import) Partial() error {
	if len(p.Missing) == 0 {
		return nil
	}
	return fmt.Errorf("%w: %s. %s. If nothing is missing, or you accept the loss, run once: troupe import --allow-partial ZOO.CFG|DIR",
		ErrPartialImport, strings.Join(p.Missing, "; "), findLogRemedy)
}

// refuseEpochsAlone refuses a first start if the directory has the epoch file of a ZooKeeper member but none of its snapshots and logs.
func (s *Store) refuseEpochsAlone() error {
	if !s.dir.Fresh || s.dir.state != stateNew || !s.o.Import.RefusePartial {
		return nil
	}
	epoch, err := zookeeper.CurrentEpoch(s.o.FS, s.o.DataDir)
	if err != nil || epoch == 0 {
		return err
	}
	dir := path.Join(s.o.DataDir, zookeeperSubdir)
	return fmt.Errorf("%w: %s shows that ZooKeeper reached epoch %d, but there is no snapshot and no log. %s. To start without ZooKeeper's "+
		"data, move that directory away", ErrPartialImport, dir, epoch, findLogRemedy)
}
