package persistence

import (
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
)

// orderFor returns an order that recovers the history ending at last as an ensemble of servers 1 and 2.
func orderFor(t *testing.T, last messages.Zxid) *RecoveryOrder {
	t.Helper()
	epoch := messages.RecoveryEpoch(max(last.Epoch(), 1))
	return &RecoveryOrder{
		Mark: messages.RecoveryMark{Epoch: epoch, TimeMs: 5, Server: 1, LastEpoch: 1, LastZxid: last, Survivors: []int{1, 2},
			Lost: []string{"server.3=c:1:2:participant"}},
		Members: members(t, "server.1=a:1:2\nserver.2=b:1:2", messages.MakeZxid(epoch, 1)),
	}
}

// checkRecovered reports whether the recovery was fully applied. Otherwise it checks that the data is unchanged.
func checkRecovered(t *testing.T, s *Store, r *Recovered, o *RecoveryOrder, configured messages.Membership) bool {
	t.Helper()
	mark, err := RecoveryMarkOf(r.Tree)
	disktest.Must(t, err)
	m, _, err := s.Membership()
	disktest.Must(t, err)
	accepted, current, err := s.Epochs(r.Tree.LastZxid())
	disktest.Must(t, err)
	last := r.Tree.LastZxid()
	if last == o.Mark.LastZxid {
		if mark != nil && mark.Epoch == o.Mark.Epoch || m.Current.Equal(o.Members) || accepted >= o.Mark.Epoch {
			t.Fatalf("the data end at %v, with %+v, %+v and epoch %d", last, mark, m, accepted)
		}
		return false
	}
	config, _ := r.Tree.LookupString(messages.ConfigPath)
	if last != messages.MakeZxid(o.Mark.Epoch, 2) || mark == nil || mark.Epoch != o.Mark.Epoch || !mark.Survived(2) || mark.Survived(3) ||
		!m.Current.Equal(o.Members) || !m.Configured.Equal(configured) || accepted != o.Mark.Epoch || current != accepted ||
		string(config.Data()) != o.Members.String() {
		t.Fatalf("the data end at %v, with %+v, %+v and epochs %d, %d", last, mark, m, accepted, current)
	}
	return true
}

// TestRecoveryOrderCrash simulates a power failure at every disk change. The next start must find either the old ensemble or the
// recovered one, and a second order must succeed. The test runs twice, because an ensemble may lose its quorum again.
func TestRecoveryOrderCrash(t *testing.T) {
	configured := members(t, "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2", 0)
	l := newLife(5, disk.NewMemFS())
	l.live(t, 20)
	for round := range 2 {
		old, points := 0, 0
		for done := false; !done; points++ {
			for seed := range uint64(3) {
				base := l.o.FS.(*disk.MemFS).CrashClone(nil)
				cut := disktest.NewFaultFS(base)
				o := l.o
				o.FS = cut
				s, err := OpenStore(o)
				disktest.Must(t, err)
				r, err := s.Recover(clock(), nil)
				disktest.Must(t, err)
				order := orderFor(t, r.Tree.LastZxid())
				cut.CutPower(points)
				if err = s.OrderRecovery(order); err == nil {
					_, err = s.FinishRecovery(r, configured)
				}
				if err != nil && !errors.Is(err, disktest.ErrPowerCut) {
					t.Fatal(err)
				}
				done = err == nil
				var rng *rand.Rand
				if seed > 0 {
					rng = rand.New(rand.NewPCG(seed, uint64(points)))
				}
				o.FS = base.CrashClone(rng)
				s, err = OpenStore(o)
				disktest.Must(t, err)
				r, err = s.Recover(clock(), nil)
				disktest.Must(t, err)
				_, err = s.FinishRecovery(r, configured)
				disktest.Must(t, err)
				if checkRecovered(t, s, r, order, configured) {
					continue
				}
				if old++; done {
					t.Fatal("the order was carried out, and is forgotten")
				}
				disktest.Must(t, s.OrderRecovery(order))
				_, err = s.FinishRecovery(r, configured)
				disktest.Must(t, err)
				checkRecovered(t, s, r, order, configured)
			}
		}
		if points < 8 || old == 0 {
			t.Errorf("round %d: %d points were met, %d of them before the order was durable", round, points, old)
		}
		s, err := OpenStore(l.o)
		disktest.Must(t, err)
		r, err := s.Recover(clock(), nil)
		disktest.Must(t, err)
		disktest.Must(t, s.OrderRecovery(orderFor(t, r.Tree.LastZxid())))
		_, err = s.FinishRecovery(r, configured)
		disktest.Must(t, err)
		disktest.Must(t, errors.Join(r.Log.Close(), s.Close()))
	}
}

// TestOutdatedRecoveryOrder checks that an order is discarded if the server has logged other transactions since, which means that it
// regained a quorum.
func TestOutdatedRecoveryOrder(t *testing.T) {
	configured := members(t, "server.1=a:1:2", 0)
	l := newLife(6, disk.NewMemFS())
	l.live(t, 5)
	s, r, err := l.open()
	disktest.Must(t, err)
	order := orderFor(t, r.Tree.LastZxid())
	disktest.Must(t, s.OrderRecovery(order))
	disktest.Must(t, l.run(s, r, 3))
	last := r.Tree.LastZxid()
	for range 2 {
		if done, err := s.FinishRecovery(r, configured); done != nil || err != nil || r.Tree.LastZxid() != last {
			t.Fatalf("the order was carried out: %+v, %v", done, err)
		}
	}
	disktest.Must(t, errors.Join(r.Log.Close(), s.Close()))
}
