package history

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// Recent tells of all changes of the transactions behind a zxid up to s.Upto, as this server's log has them. The log is read from the file
// on that has the first of them, so it is for transactions that have just been made. The log may end a moment behind s.Upto.
func Recent(ctx context.Context, s Source, after messages.Zxid, tell func(Change)) error {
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
		t := txn{}
		if t.TxnHeader, t.Body, err = messages.ViewTxn(rec.Body); err != nil {
			return err
		}
		t.Seen = t.Made()
		_ = eachChange(&t, func(c Change, data []byte) error { // tell returns no errors
			c.complete(data)
			tell(c)
			return nil
		})
	}
	return nil
}

// complete adds the texts of ids and how the data begins.
func (c *Change) complete(data []byte) {
	c.ZxidText = c.Zxid.String()
	if c.Session != 0 {
		c.SessionID = c.Session.String()
	}
	c.Bytes = len(data)
	c.Text, c.Cut = preview(data)
}
