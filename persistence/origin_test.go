package persistence

import (
	"errors"
	"path"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// originDir is a data directory whose history and epochs a test writes directly.
type originDir struct {
	*testing.T
	*Store
	r *Recovered
}

func (d *originDir) must(err error) {
	d.Helper()
	if err != nil {
		d.Fatal(err)
	}
}

func newOriginDir(t *testing.T) *originDir {
	d := &originDir{T: t}
	var err error
	d.Store, err = OpenStore(StoreOptions{FS: disk.NewMemFS(), DataDir: "data", NewDatabaseID: 7, SegmentBytes: 4096})
	d.must(err)
	d.r, err = d.Recover(func() int64 { return 0 }, nil)
	d.must(err)
	return d
}

// create logs a transaction that creates a node.
func (d *originDir) create(epoch, counter uint32) {
	p := messages.Proposal{Header: messages.TxnHeader{Zxid: messages.MakeZxid(epoch, counter), Op: messages.OpCreate}}
	p.Body = &messages.CreateTxn{Path: "/" + p.Header.Zxid.String(), ACL: messages.WorldACL(messages.PermAll), ParentCreates: 1}
	var err error
	p.Encoded, err = messages.EncodeTxn(&p.Header, p.Body)
	d.must(err)
	d.must(d.r.ApplyHistory([]messages.Proposal{p}))
	d.must(d.r.Log.Sync())
}

// follow writes the files that a member of any release has in an epoch.
func (d *originDir) follow(epoch uint32) {
	d.must(d.SetEpoch(AcceptedEpochFile, epoch))
	d.must(d.SetEpoch(CurrentEpochFile, epoch))
	d.must(d.SetIdentity(Identity{Member: true}))
}

func (d *originDir) run() *StandaloneRun {
	run, err := d.Standalone(d.r)
	d.must(err)
	return run
}

func TestStandaloneTransactions(t *testing.T) {
	ranStandalone := func(d *originDir) { d.follow(2); d.create(2, 1); d.must(d.BeginStandalone(d.r)); d.create(2, 2) }
	afterMember := &StandaloneRun{After: messages.MakeZxid(2, 1), Epoch: 2}
	for name, c := range map[string]struct {
		life func(*originDir)
		want *StandaloneRun
	}{
		"an empty directory":         {func(*originDir) {}, nil},
		"a standalone server":        {func(d *originDir) { d.create(0, 1) }, &StandaloneRun{}},
		"an unfinished first term":   {func(d *originDir) { d.create(0, 1); d.run(); d.follow(1) }, &StandaloneRun{}},
		"an established first term":  {func(d *originDir) { d.create(0, 1); d.run(); d.follow(1); d.must(d.Replicated()) }, nil},
		"an unfinished copy":         {func(d *originDir) { d.must(d.SetEpoch(AcceptedEpochFile, 1)); d.create(0, 1) }, nil},
		"a member":                   {func(d *originDir) { d.follow(2); d.create(2, 1) }, nil},
		"a run without transactions": {func(d *originDir) { d.follow(2); d.create(2, 1); d.must(d.BeginStandalone(d.r)) }, nil},
		"a member ran standalone":    {ranStandalone, afterMember},
		"and restarted standalone":   {func(d *originDir) { ranStandalone(d); d.must(d.BeginStandalone(d.r)) }, afterMember},
		"a rejoin after such a run": {func(d *originDir) {
			d.follow(2)
			d.create(2, 1)
			d.must(d.BeginStandalone(d.r))
			d.run()
			d.create(2, 2) // from a leader
		}, nil},
		"a restore after a first start as a member": {func(d *originDir) {
			d.create(0, 1)
			d.run()
			d.create(3, 1)
			d.run()
			d.follow(3) // the epochs that a member derives from its last transaction
		}, &StandaloneRun{Epoch: 3}},
		"and an earlier release used": {func(d *originDir) { ranStandalone(d); d.follow(3); d.create(3, 1) }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			d := newOriginDir(t)
			c.life(d)
			if got := d.run(); (got == nil) != (c.want == nil) || got != nil && *got != *c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}

// A member's standalone writes would otherwise pass for the ensemble's.
func TestMemberDoesNotStartStandaloneWithoutARecord(t *testing.T) {
	for _, known := range []bool{false, true} {
		d := newOriginDir(t)
		d.follow(1)
		if d.create(1, 1); known {
			d.must(d.Replicated())
		}
		d.files.FS.(*recordingFS).FS.(*disk.MemFS).Capacity = 1
		if err := d.BeginStandalone(d.r); errors.Is(err, disk.ErrFull) != known {
			t.Errorf("origin known: %v, but the start on a full disk returned %v", known, err)
		}
	}
}

func TestTruncationSavesATreeOfUnknownOrigin(t *testing.T) {
	for _, known := range []bool{false, true} {
		d := newOriginDir(t)
		d.follow(1)
		d.create(1, 1)
		if d.create(1, 2); known {
			d.must(d.Replicated())
		}
		truncated, err := d.Truncate(d.r, messages.MakeZxid(1, 1), func() int64 { return 0 })
		d.must(err)
		_, err = d.Install(truncated, messages.MakeZxid(2, 1)) // needs no second copy
		d.must(err)
		dir := path.Join(d.dir.EpochDir, asideDir)
		names, _ := d.o.FS.ReadDir(dir)
		if (len(names) == 0) != known {
			t.Fatalf("origin known: %v, but %s contains %v", known, dir, names)
		}
		for _, name := range names {
			store, err := OpenStore(StoreOptions{FS: d.files.FS, DataDir: path.Join(dir, name), NewDatabaseID: 8, SegmentBytes: 4096})
			d.must(err)
			saved, err := store.Recover(func() int64 { return 0 }, nil)
			if d.must(err); saved.Tree.LastZxid() != messages.MakeZxid(1, 2) {
				t.Errorf("%s ends at %v", name, saved.Tree.LastZxid())
			}
		}
	}
}
