package persistence

import (
	"sync"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// retention lists the readers for which Purge keeps log segments that recovery no longer needs.
type retention struct {
	mu      sync.Mutex
	readers map[string]logReader
}

type logReader struct {
	after    messages.Zxid
	maxBytes int64
}

// RetainLog makes Purge keep the log after a zxid for the named reader, replacing that reader's previous request. Of the segments that
// Purge would otherwise remove, it keeps the newest ones, up to maxBytes and up to half of the disk space that is available to the log.
func (s *Store) RetainLog(reader string, after messages.Zxid, maxBytes int64) {
	s.retention.mu.Lock()
	defer s.retention.mu.Unlock()
	if s.retention.readers == nil {
		s.retention.readers = map[string]logReader{}
	}
	s.retention.readers[reader] = logReader{after: after, maxBytes: maxBytes}
}

// LogResumes returns the first zxid beyond the given one after which the log can be read again, or 0 if there is none.
func (s *Store) LogResumes(after messages.Zxid) (messages.Zxid, error) {
	zxid, err := txnlog.Resume(s.o.FS, s.dir.LogDir, s.dir.DatabaseID, uint64(after))
	return messages.Zxid(zxid), err
}

// RetainLimit returns the largest maxBytes of the readers that still need transactions up to a zxid, or 0 if there is no such reader.
func (s *Store) RetainLimit(upTo messages.Zxid) (maxBytes int64) {
	s.retention.mu.Lock()
	defer s.retention.mu.Unlock()
	for _, reader := range s.retention.readers {
		if reader.after < upTo {
			maxBytes = max(maxBytes, reader.maxBytes)
		}
	}
	return maxBytes
}
