package txnlog

import "fmt"

// Probe makes the disk respond by syncing the current segment, or the directory if no segment is open. It changes no data. A failure to
// sync the segment is final, as in Sync.
func (l *Log) Probe() error {
	switch {
	case l.err != nil || l.o.NoSync:
		return l.err
	case l.cur == nil:
		_ = l.o.FS.SyncDir(l.o.Dir) // no name is waiting to become durable, so a failure loses nothing
		return nil
	}
	if err := l.cur.Sync(); err != nil {
		return l.fail(fmt.Errorf("sync log segment %s: %w", l.curPath, err))
	}
	return nil
}
