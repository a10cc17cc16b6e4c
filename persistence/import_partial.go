package persistence

import (
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/troupekeeper/troupe/persistence/keeperfiles"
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
	return fmt.Errorf("%w: %s. %s. Complete data can look the same if ZooKeeper never had a client, has just received a snapshot from its "+
		"leader, or was restored from a snapshot. If nothing is missing, or you accept the loss, start once with --set "+
		"import.allowPartialAt=%v, or run: troupe import --allow-partial ZOO.CFG", ErrPartialImport, strings.Join(p.Missing, "; "),
		findLogRemedy, p.Last)
}

// Refusal returns the reason why a server with these options does not start from the data, or nil if it does.
func (p *Import) Refusal(o ImportOptions) error {
	if !o.RefusePartial || o.AllowPartialAt != nil && *o.AllowPartialAt == p.Last {
		return p.AboveQuota(o)
	}
	return errors.Join(p.Partial(), p.AboveQuota(o))
}

// refuseEmptyStart refuses a first start without data if there is evidence that ZooKeeper's data is in another directory, or if
// the directory has the data of ClickHouse Keeper, which the operator probably expects to be served.
func (d *DataDir) refuseEmptyStart(o ImportOptions) error {
	if !o.RefusePartial {
		return nil
	}
	for _, dir := range []string{d.zookeeper.dataDir, d.zookeeper.logDir} {
		if err := keeperfiles.CheckDataDir(d.fs, dir); err != nil {
			return err
		}
	}
	const remedy = findLogRemedy + ". To start without ZooKeeper's data, move that directory away or choose another dataDir"
	// A server that follows a ZooKeeper copies the data from it.
	if f, found := d.zookeeper.newestStray(d.fs); found && !o.Follows {
		return fmt.Errorf("%w: %v. %s", ErrPartialImport, f, remedy)
	}
	epoch, err := zookeeper.CurrentEpoch(d.fs, d.zookeeper.dataDir)
	if err != nil || epoch == 0 {
		return err
	}
	return fmt.Errorf("%w: %s shows that ZooKeeper reached epoch %d, but there is no snapshot and no log. %s", ErrPartialImport,
		path.Join(d.zookeeper.dataDir, zookeeperSubdir), epoch, remedy)
}

// noticeUnimported reports ZooKeeper data that is not part of the data with which this server starts.
func (d *DataDir) noticeUnimported() error {
	if d.small.Has(FollowingFile) {
		return nil // the data was copied from the running ZooKeeper
	}
	const remedy = "Keep ZooKeeper's files. To import them and discard this server's data, stop all members and move %s away on each"
	mark, marked, err := d.readImportMark()
	if err != nil {
		return err
	}
	if f, found := d.zookeeper.newestStray(d.fs); marked && found && f.zxid > mark.last {
		d.notice("the import from ZooKeeper ended at %v and may be incomplete: %v. "+remedy+", and correct dataDir and dataLogDir",
			mark.last, f, d.ownDirs())
	}
	holds, err := zookeeper.Holds(d.fs, d.zookeeper.dataDir, d.zookeeper.logDir)
	if holds && !marked {
		d.notice("dataDir or dataLogDir contains a ZooKeeper database that was not imported, because this server already has data. "+remedy,
			d.ownDirs())
	}
	return err
}
