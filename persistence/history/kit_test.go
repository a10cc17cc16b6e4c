package history_test

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/history"
)

// kit writes a server's files one transaction at a time. Transactions are one second apart.
type kit struct {
	t     *testing.T
	fs    *disk.MemFS
	store *persistence.Store
	state *persistence.Recovered
	next  uint32
	xid   int32 // of the next transactions
}

const (
	ann messages.SessionID = 0xa
	bob messages.SessionID = 0xb
)

func newKit(t *testing.T) *kit {
	t.Helper()
	k := &kit{t: t, fs: disktest.New(t, "/data"), next: 1}
	var err error
	k.store, err = persistence.OpenStore(persistence.StoreOptions{
		FS: k.fs, DataDir: "/data", NewDatabaseID: disktest.DatabaseID, GrowBytes: 64 << 10,
	})
	disktest.Must(t, err)
	k.state, err = k.store.Recover(func() int64 { return 0 }, nil)
	disktest.Must(t, err)
	for _, id := range []messages.SessionID{ann, bob} {
		k.do(id, messages.OpCreateSession, &messages.CreateSessionTxn{Timeout: 30000, Password: make([]byte, 16)})
	}
	return k
}

func (k *kit) do(by messages.SessionID, op messages.OpCode, body messages.TxnBody) messages.Zxid {
	return k.doAt(int64(k.next)*1000, by, op, body)
}

func (k *kit) doAt(ms int64, by messages.SessionID, op messages.OpCode, body messages.TxnBody) messages.Zxid {
	k.t.Helper()
	h := messages.TxnHeader{Zxid: messages.MakeZxid(1, k.next), Time: ms, Session: by, Xid: k.xid, Op: op}
	k.next++
	encoded, err := messages.EncodeTxn(&h, body)
	disktest.Must(k.t, err)
	disktest.Must(k.t, k.state.ApplyHistory([]messages.Proposal{{Header: h, Body: body, Encoded: encoded}}))
	return h.Zxid
}

func (k *kit) create(by messages.SessionID, path, data string) messages.Zxid {
	k.t.Helper()
	parent, _ := k.state.Tree.LookupString(messages.ParentPath(path))
	return k.do(by, messages.OpCreate, &messages.CreateTxn{
		Path: path, Data: []byte(data), ACL: messages.WorldACL(messages.PermAll), ParentCreates: parent.Creates() + 1,
	})
}

func (k *kit) ephemeral(by messages.SessionID, path string) {
	k.t.Helper()
	parent, _ := k.state.Tree.LookupString(messages.ParentPath(path))
	k.do(by, messages.OpCreate, &messages.CreateTxn{Path: path, Owner: messages.SessionOwner(by), ParentCreates: parent.Creates() + 1})
}

func (k *kit) set(by messages.SessionID, path, data string) messages.Zxid {
	k.t.Helper()
	n, _ := k.state.Tree.LookupString(path)
	return k.do(by, messages.OpSetData, &messages.SetDataTxn{Path: path, Data: []byte(data), Version: n.Version() + 1})
}

func (k *kit) delete(by messages.SessionID, paths ...string) (last messages.Zxid) {
	k.t.Helper()
	for _, path := range paths {
		last = k.do(by, messages.OpDelete, &messages.DeleteTxn{Path: path})
	}
	return last
}

// snapshot writes a snapshot and starts a new log segment, as a server does.
func (k *kit) snapshot() {
	k.t.Helper()
	disktest.Must(k.t, k.state.Log.Sync())
	disktest.Must(k.t, k.store.WriteSnapshot(k.state.Tree))
	disktest.Must(k.t, k.state.Log.Roll())
}

func (k *kit) source() history.Source {
	k.t.Helper()
	disktest.Must(k.t, k.state.Log.Sync())
	return history.Source{FS: k.fs, Store: k.store, Upto: k.state.Tree.LastZxid()}
}
