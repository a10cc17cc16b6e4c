package archive

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

const backups = "/backups"

func logDir(backups string, databaseID uint64) string {
	return fmt.Sprintf("%s/log/%016x", backups, databaseID)
}

// moment records the real tree's digest after a transaction.
type moment struct {
	zxid   messages.Zxid
	timeMs int64 // transaction time in Unix milliseconds
	digest uint64
}

// past holds servers that share a history, and records the state of the tree after each transaction.
type past struct {
	t       *testing.T
	fs      disk.FS
	stores  []*persistence.Store // one per server
	states  []*persistence.Recovered
	moments []moment
	random  *rand.Rand
	now     int64
}

func newPast(t *testing.T, servers int) *past {
	p := &past{t: t, fs: disktest.New(t, backups), random: rand.New(rand.NewPCG(1, 2)), now: 1_800_000_000_000}
	for i := range servers {
		s, err := persistence.OpenStore(persistence.StoreOptions{
			FS: p.fs, DataDir: fmt.Sprintf("/server%d", i), NewDatabaseID: uint64(i + 1), SegmentBytes: txnlog.MinSegmentBytes,
		})
		disktest.Must(t, err)
		r, err := s.Recover(func() int64 { return 0 }, nil)
		disktest.Must(t, err)
		p.stores, p.states = append(p.stores, s), append(p.states, r)
	}
	p.note(0)
	return p
}

func (p *past) tree() *tree.Tree { return p.states[0].Tree }

func (p *past) note(made int64) {
	p.moments = append(p.moments, moment{p.tree().LastZxid(), made, p.tree().Digest()})
}

// write applies one transaction in an epoch. The leader's clock occasionally goes backward.
func (p *past) write(epoch uint32) {
	p.now += p.random.Int64N(100) - 20
	last := p.tree().LastZxid()
	zxid := last + 1
	if last.Epoch() < epoch {
		zxid = messages.MakeZxid(epoch, 1)
	}
	h := messages.TxnHeader{Zxid: zxid, Time: p.now, Op: messages.OpCreate}
	body := &messages.CreateTxn{Path: fmt.Sprintf("/n%x", uint64(zxid)), Data: make([]byte, p.random.IntN(500)),
		ACL: messages.WorldACL(messages.PermAll), ParentCreates: int64(len(p.moments))}
	encoded, err := messages.EncodeTxn(&h, body)
	disktest.Must(p.t, err)
	for _, r := range p.states {
		disktest.Must(p.t, r.ApplyHistory([]messages.Proposal{{Header: h, Body: body, Encoded: encoded}}))
		disktest.Must(p.t, r.Log.Sync())
	}
	p.note(p.now)
}

func (p *past) backup() { p.backupOf(9) }

// backupOf saves a backup with the database id of a server.
func (p *past) backupOf(databaseID uint64) {
	info := backup.Of(p.tree().Summary(), time.UnixMilli(p.now), "0.1.0", "")
	_, err := backup.SaveTree(p.fs, fmt.Sprintf("%s/%x%s", backups, uint64(info.Zxid), Suffix), p.tree(), databaseID, info)
	disktest.Must(p.t, err)
}

func (p *past) place(server int) Place {
	return Place{FS: p.fs, Backups: backups, Store: p.stores[server], Upto: p.tree().LastZxid()}
}

// check requests every state in a range of zxids, both by zxid and by time.
func (p *past) check(place Place, from, upto messages.Zxid) {
	p.t.Helper()
	for i, m := range p.moments {
		if m.zxid < from || m.zxid > upto {
			continue
		}
		s, err := TreeAt(p.t.Context(), place, When{Zxid: m.zxid}, nil)
		if err != nil || s.Tree.Digest() != m.digest || s.Tree.LastZxid() != m.zxid {
			p.t.Fatalf("the state at %v: %v", m.zxid, err)
		}
		// The state at a time is the state just before the first transaction with a later timestamp.
		later := i
		for later = range p.moments {
			if p.moments[later].timeMs > m.timeMs {
				break
			}
		}
		if p.moments[later].timeMs > m.timeMs {
			later--
		}
		want := p.moments[later]
		if m.timeMs == 0 || want.zxid < from || want.zxid > upto {
			continue
		}
		s, err = TreeAt(p.t.Context(), place, When{Time: time.UnixMilli(m.timeMs)}, nil)
		if err != nil || s.Tree.LastZxid() != want.zxid || s.Tree.Digest() != want.digest {
			p.t.Fatalf("the state when %v was made: %v, want that at %v", m.zxid, err, want.zxid)
		}
	}
}

// TestTreeAtEachTransaction compares each reconstructed state with the real one. It reconstructs them from backups and the server's
// data, and then from backups and archived logs only.
func TestTreeAtEachTransaction(t *testing.T) {
	p := newPast(t, 1)
	var copier Copier
	for n := range 60 {
		p.write(uint32(1 + n/25))
		if n%20 == 5 {
			p.backup()
		}
		_, err := copier.Copy(p.place(0), 6)
		disktest.Must(t, err)
	}
	p.check(p.place(0), 0, p.tree().LastZxid())
	alone := Place{FS: p.fs, Backups: backups}
	last, err := txnlog.LastZxid(p.fs, logDir(backups, 1), 1)
	disktest.Must(t, err)
	first := messages.MakeZxid(1, 6)
	p.check(alone, first, messages.Zxid(last))
	if _, err := TreeAt(t.Context(), alone, When{Zxid: first - 1}, nil); err == nil {
		t.Error("a state before the first backup was found")
	}
	p.write(3)
	if _, err := TreeAt(t.Context(), alone, When{Zxid: p.tree().LastZxid()}, nil); err == nil {
		t.Error("a state that isn't copied yet was found")
	}
}

// TestLeadersShareADirectory makes two servers take turns as the leader. Each archives only the segments that the other has not
// archived, and every state remains available.
func TestLeadersShareADirectory(t *testing.T) {
	p := newPast(t, 2)
	copiers := [2]Copier{}
	p.write(1)
	p.backup()
	files := 0
	for n := range 80 {
		leader := n / 20 % 2
		p.write(uint32(1 + n/20))
		copied, err := copiers[leader].Copy(p.place(leader), 1)
		disktest.Must(t, err)
		files += copied
	}
	segments, err := txnlog.ListSegments(p.fs, p.stores[0].Dir().LogDir)
	disktest.Must(t, err)
	if most := len(segments) + 3; files > most {
		t.Errorf("%d files were copied of %d: the same was copied twice", files, len(segments))
	}
	last := messages.Zxid(segments[len(segments)-1].First) - 1
	p.check(Place{FS: p.fs, Backups: backups}, messages.MakeZxid(1, 1), last)
}

// TestMissingLogIsNoticed removes an archived segment and checks that no state after the gap is returned.
func TestMissingLogIsNoticed(t *testing.T) {
	p := newPast(t, 1)
	p.write(1)
	p.backup()
	for range 100 {
		p.write(1)
	}
	var copier Copier
	_, err := copier.Copy(p.place(0), 1)
	disktest.Must(t, err)
	segments, err := txnlog.ListSegments(p.fs, logDir(backups, 1))
	disktest.Must(t, err)
	disktest.Must(t, p.fs.Remove(segments[2].Path))
	alone := Place{FS: p.fs, Backups: backups}
	p.check(alone, messages.MakeZxid(1, 1), messages.Zxid(segments[2].First)-2)
	for _, when := range []When{{Zxid: messages.Zxid(segments[2].First)}, {Time: time.UnixMilli(p.now)}} {
		if _, err := TreeAt(t.Context(), alone, when, nil); err == nil {
			t.Errorf("%+v: a state was found", when)
		}
	}
	p.backup() // a new backup makes states after the gap available again
	p.check(alone, p.tree().LastZxid(), p.tree().LastZxid())
	// One finished segment is missing, and the unfinished one is removed too.
	removed, err := Place{FS: p.fs, Backups: backups}.RemoveLog(p.tree().LastZxid())
	if left, _ := txnlog.ListSegments(p.fs, logDir(backups, 1)); err != nil || removed != len(segments) || len(left) > 0 {
		t.Errorf("removed %d of %d: %v", removed, len(segments), err)
	}
}

// TestRestoreIsPartOfHistory requests states before, at and after a restore, which appears in no log.
func TestRestoreIsPartOfHistory(t *testing.T) {
	p := newPast(t, 1)
	for range 10 {
		p.write(1)
	}
	p.backup()
	for range 30 {
		p.write(1)
	}
	files, _, err := List(p.fs, backups)
	disktest.Must(t, err)
	old, info, err := backup.LoadTree(p.fs, files[0].Path, nil)
	disktest.Must(t, err)
	r, err := p.stores[0].PrepareReplacement(old, persistence.RestoreZxid(1, info.Zxid), p.tree().ConfigNode())
	disktest.Must(t, err)
	p.states[0], err = r.Install(p.states[0])
	disktest.Must(t, err)
	p.note(0)
	all := func() {
		t.Helper()
		for _, m := range p.moments {
			s, err := TreeAt(t.Context(), p.place(0), When{Zxid: m.zxid}, nil)
			if err != nil || s.Tree.Digest() != m.digest {
				t.Fatalf("the state at %v: %v", m.zxid, err)
			}
		}
	}
	all()
	for range 20 {
		p.write(2)
	}
	all()
	before := p.moments[35].zxid + 100 // no transaction has this zxid
	if s, err := TreeAt(t.Context(), p.place(0), When{Zxid: before}, nil); err != nil || s.Tree.LastZxid() != p.moments[40].zxid {
		t.Errorf("between the last transaction and the restore: %v", err)
	}
	disktest.Must(t, p.copyOn(p.fs, 0))
	wantNoGaps(t, p.fs)
}
