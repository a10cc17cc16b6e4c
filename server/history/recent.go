package history

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// Recent calls emit for every change in this server's log with a zxid in the range (after, s.Upto]. It starts reading at the segment
// that contains the first such transaction, and is meant for recent transactions. The log may briefly lag behind s.Upto. For repeated
// lookups, a Tail is much cheaper.
func Recent(ctx context.Context, s Source, after messages.Zxid, emit func(Change)) error {
	defer s.Store.Hold()()
	own := s.Store.Dir()
	log, err := txnlog.OpenReader(txnlog.ReaderOptions{
		FS: s.FS, Dir: own.LogDir, DatabaseID: own.DatabaseID, After: uint64(after), AnyStart: true,
	})
	if err != nil {
		return fmt.Errorf("read the transaction log: %w", err)
	}
	defer log.Close()
	for at := after; at < s.Upto; {
		rec, err := log.Next()
		if at = messages.Zxid(rec.Zxid); errors.Is(err, io.EOF) || at > s.Upto {
			return nil
		}
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			return err
		}
		changes, err := changesOf(rec.Body)
		if err != nil {
			return err
		}
		for i := range changes {
			emit(changes[i])
		}
	}
	return nil
}

// changesOf decodes a log record. The result shares no memory with the record.
func changesOf(record []byte) (changes []Change, err error) {
	t := txn{}
	if t.TxnHeader, t.Body, err = messages.ViewTxn(record); err != nil {
		return nil, err
	}
	t.Seen = t.Made()
	eachChange(&t, func(c Change, data []byte) {
		c.Path = strings.Clone(c.Path)
		c.complete(data)
		changes = append(changes, c)
	})
	return changes, nil
}

// complete fills in the text forms of the ids, the data size and the data preview.
func (c *Change) complete(data []byte) {
	c.ZxidText = c.Zxid.String()
	if c.Session != 0 {
		c.SessionID = c.Session.String()
	}
	c.Bytes = len(data)
	c.Text, c.Cut = preview(data)
}
