package persistence

import (
	"errors"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
)

// runStandalone logs a session and the given transactions, writes a snapshot after the session, and stops the server.
func runStandalone(t *testing.T, fsys disk.FS, before func(*Store) error, bodies ...messages.TxnBody) {
	t.Helper()
	s, err := OpenStore(StoreOptions{FS: fsys, DataDir: "data", NewDatabaseID: 7, SegmentBytes: 64 << 10})
	disktest.Must(t, err)
	r := recoverStore(t, s)
	if before != nil {
		disktest.Must(t, before(s))
	}
	for i, body := range append([]messages.TxnBody{&messages.CreateSessionTxn{Timeout: 4000}}, bodies...) {
		h := messages.TxnHeader{Zxid: messages.Zxid(i + 1), Session: 9}
		switch body.(type) {
		case *messages.CreateSessionTxn:
			h.Op = messages.OpCreateSession
		case *messages.CreateTxn:
			h.Op = messages.OpCreate
		case *messages.DeleteTxn:
			h.Op = messages.OpDelete
		case *messages.SetDataTxn:
			h.Op = messages.OpSetData
		}
		encoded, err := messages.EncodeTxn(&h, body)
		disktest.Must(t, err)
		disktest.Must(t, errors.Join(r.ApplyHistory([]messages.Proposal{{Header: h, Body: body, Encoded: encoded}}), r.Log.Sync()))
		if i == 0 {
			disktest.Must(t, s.WriteSnapshot(r.Tree))
		}
	}
	disktest.Must(t, errors.Join(r.Log.Close(), s.Close()))
}

func TestOpenUnused(t *testing.T) {
	create := &messages.CreateTxn{Path: "/a", ACL: []messages.ACL{}, ParentCreates: 1}
	for name, c := range map[string]struct {
		before func(*Store) error
		writes []messages.TxnBody
		logDir string
		lose   bool // the log is deleted
		unused bool
	}{
		"only a session":          {unused: true},
		"dataLogDir was added":    {logDir: "datalog", unused: true},
		"a node":                  {writes: []messages.TxnBody{create}},
		"a node in the older log": {writes: []messages.TxnBody{create}, logDir: "datalog"},
		"a node in a lost log":    {writes: []messages.TxnBody{create}, lose: true},
		"a deleted node":          {writes: []messages.TxnBody{create, &messages.DeleteTxn{Path: "/a"}}},
		"data in the root":        {writes: []messages.TxnBody{&messages.SetDataTxn{Path: "/", Data: []byte("x"), Version: 1}}},
		"a promise to a leader":   {before: func(s *Store) error { return s.SetEpoch(AcceptedEpochFile, 1) }},
		"a founder":               {before: func(s *Store) error { return s.SetIdentity(Identity{Trusted: true}) }},
		"lost data":               {before: func(s *Store) error { return s.dir.distrust() }},
	} {
		t.Run(name, func(t *testing.T) {
			fsys := disk.NewMemFS()
			runStandalone(t, fsys, c.before, c.writes...)
			if c.lose {
				disktest.Must(t, (&DataDir{fs: fsys, LogDir: "data/troupe/log"}).removeLog())
			}
			if u := OpenUnused(fsys, "data", c.logDir); (u != nil) != c.unused || u != nil && !u.Served {
				t.Errorf("got %+v, want unused: %v", u, c.unused)
			}
		})
	}
}

func TestRunningServerIsNotUnused(t *testing.T) {
	fsys := disk.NewMemFS()
	historyStore(t, fsys, 0)
	if OpenUnused(fsys, "data", "") != nil {
		t.Error("the directory of a running server can be discarded")
	}
}

// After a power failure at any point, the discard can be completed, and the directory is then as distrusted as an empty one.
func TestDiscardSurvivesPowerCuts(t *testing.T) {
	for cut, done := 0, false; !done; cut++ {
		fsys := disk.NewMemFS()
		runStandalone(t, fsys, nil)
		fault := disktest.NewFaultFS(fsys)
		u := OpenUnused(fault, "data", "")
		fault.CutPower(cut)
		done = u.Discard() == nil
		crashed := fsys.CrashClone(nil)
		if u := OpenUnused(crashed, "data", ""); u != nil {
			disktest.Must(t, errors.Join(u.Discard(), u.Close()))
		}
		s, err := OpenStore(StoreOptions{FS: crashed, DataDir: "data", NewDatabaseID: 8, SegmentBytes: 64 << 10, DistrustEmpty: true})
		disktest.Must(t, err)
		if last := recoverStore(t, s).Tree.LastZxid(); last != 0 || s.MayVote() || s.Identity().Directory != 8 {
			t.Fatalf("cut %d: at %v, may vote: %v, %+v", cut, last, s.MayVote(), s.Identity())
		}
	}
}
