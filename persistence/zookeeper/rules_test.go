package zookeeper

import (
	"errors"
	"path"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
)

// steady returns a model without random transactions, which has created the given number of nodes below the root.
func steady(t testing.TB, nodes int) *model {
	m := newModel(t, 1)
	m.digests, m.still = true, true
	m.more(nodes)
	return m
}

func (m *model) more(nodes int) {
	for range nodes {
		root, _ := m.tree.LookupString(messages.RootPath)
		m.do(messages.OpCreate, 1, &messages.CreateTxn{
			Path: "/n" + m.tree.LastZxid().String(), ACL: m.acls[0], ParentCreates: root.Creates() + 1,
		})
	}
}

func (m *model) remove(names ...string) {
	for _, name := range names {
		if err := m.fs.Remove(path.Join(modelDir, versionDir, name)); err != nil {
			m.Fatal(err)
		}
	}
}

// expect reads the directory and checks that want occurs in the error or, if there is no error, in a notice. If want is "", there must
// be no notice. If last is 0, an error is expected.
func (m *model) expect(o ReadOptions, last messages.Zxid, want string) *State {
	m.Helper()
	o.DataDir = modelDir
	s, err := Read(m.fs, o)
	switch {
	case last == 0 && (err == nil || !strings.Contains(err.Error(), want)):
		m.Errorf("the error is %v, expected %q", err, want)
	case last == 0:
	case err != nil:
		m.Error(err)
	case s.Last != last || !strings.Contains(strings.Join(s.Notices, "\n"), want) || want == "" && len(s.Notices) > 0:
		m.Errorf("it ends at %v, expected %v; the notices are %q, expected %q", s.Last, last, s.Notices, want)
	}
	return s
}

func TestMissingFiles(t *testing.T) {
	three := func() *model { // log.1 to 3, snapshot.3, log.4 to 6, snapshot.6, log.7 to 9
		m := steady(t, 3)
		m.snapshot()
		m.more(3)
		m.snapshot()
		m.more(3)
		m.rollLog()
		return m
	}
	for _, c := range []struct {
		name   string
		change func(m *model)
		o      ReadOptions
		last   messages.Zxid
		want   string
	}{
		{name: "nothing is missing", last: 9},
		{name: "old files are gone", change: func(m *model) { m.remove("snapshot.3", "log.1", "log.4") }, last: 9},
		{name: "no snapshot", change: func(m *model) { m.remove("snapshot.3", "snapshot.6") }, last: 9},
		{name: "no snapshot, no first log", change: func(m *model) { m.remove("snapshot.3", "snapshot.6", "log.1") },
			want: "log.4: damaged at byte 0: the log starts with transaction 0x4, and there is no snapshot"},
		{name: "no snapshot, no first log, trusted", change: func(m *model) { m.remove("snapshot.3", "snapshot.6", "log.1") },
			o: ReadOptions{TrustEmpty: true}, last: 9, want: "the transactions before 0x4 are missing"},
		{name: "a log in between", change: func(m *model) { m.remove("snapshot.6", "log.4") },
			want: "transaction 0x7 directly follows 0x3"},
		{name: "no logs", change: func(m *model) { m.remove("log.1", "log.4", "log.7") }, last: 6},
		{name: "empty snapshot", change: func(m *model) { m.write("snapshot.9", nil) }, last: 9, want: "snapshot.9 was skipped"},
		{name: "empty snapshot beyond the logs", change: func(m *model) { m.write("snapshot.a", nil) }, want: "the logs end at 0x9, before"},
		{name: "the same of a member", change: func(m *model) { m.write("snapshot.a", nil); m.write("currentEpoch", []byte("0")) }, last: 9,
			want: "this member will lag"},
		{name: "empty log", change: func(m *model) { m.write("log.a", nil) }, last: 9, want: "log.a has only 0 bytes"},
		{name: "a foreign log", change: func(m *model) { m.write("log.a", make([]byte, 99)) }, want: "log.a: damaged at byte 0"},
		{name: "other files", change: func(m *model) {
			for _, name := range []string{"snapshot.f.tmp", "snapshot.x", "log.f.bak", "log.", "snapshot", "initialize"} {
				m.write(name, []byte("?"))
			}
		}, last: 9},
		{name: "transactions that are there twice", change: func(m *model) { m.write("log.8", m.files()["log.7"]) }, last: 9},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := three()
			m.TB = t
			if c.change != nil {
				c.change(m)
			}
			m.expect(c.o, c.last, c.want)
		})
	}
}

func TestNoDatabase(t *testing.T) {
	m := newModel(t, 1)
	m.write("currentEpoch", []byte("3"))
	if found, err := Holds(m.fs, modelDir, "/logs"); found || err != nil {
		t.Errorf("%v %v", found, err)
	}
	if _, err := m.read(); !errors.Is(err, ErrNone) {
		t.Error(err)
	}
}

func TestSeparateLogDirectory(t *testing.T) {
	m := steady(t, 3)
	m.snapshot()
	if found, err := Holds(m.fs, "/none", modelDir); !found || err != nil {
		t.Errorf("%v %v", found, err)
	}
	m.expect(ReadOptions{LogDir: modelDir + "/"}, 3, "")
	m.expect(ReadOptions{LogDir: "/logs"}, 0, "log.1 is in the wrong directory")
}

func TestDigestThatDoesNotFit(t *testing.T) {
	m := steady(t, 3)
	m.snapshot()
	m.more(1)
	m.verifier.sum++
	m.more(1)
	m.rollLog()
	m.expect(ReadOptions{}, 0, "digest mismatch after transaction 0x5 (create /n0x4): computed")
	m.expect(ReadOptions{IgnoreDigests: true}, 5, "")
}

func TestEpochs(t *testing.T) {
	for _, c := range []struct {
		name              string
		files             map[string]string
		accepted, current uint32
		want              string
	}{
		{name: "a lone server", accepted: 2, current: 2},
		{name: "a member", files: map[string]string{"currentEpoch": "3", "acceptedEpoch": "4\n"}, accepted: 4, current: 3},
		{name: "only one file", files: map[string]string{"currentEpoch": "3"}, accepted: 3, current: 3},
		{name: "older than the data", files: map[string]string{"currentEpoch": "1", "acceptedEpoch": "2"}, want: "the epoch is older than"},
		{name: "ended before it noted the epoch", files: map[string]string{"currentEpoch": "1", "currentEpoch.tmp": "2", "acceptedEpoch": "2"},
			accepted: 2, current: 2},
		{name: "the same of 3.4", files: map[string]string{"currentEpoch": "1", "updatingEpoch": "", "acceptedEpoch": "2"},
			accepted: 2, current: 2},
		{name: "accepted is lower", files: map[string]string{"currentEpoch": "3", "acceptedEpoch": "2"}, want: "the accepted epoch 2 is less"},
		{name: "empty", files: map[string]string{"currentEpoch": ""}, want: "expected an epoch number"},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := newModel(t, 1)
			m.TB, m.digests = t, false
			m.tree = tree.New()
			h := messages.TxnHeader{Zxid: 0x200000001, Op: messages.OpError}
			if err := m.tree.Apply(&h, &messages.MultiTxn{}, &tree.Result{}); err != nil {
				t.Fatal(err)
			}
			m.snapshot()
			for name, text := range c.files {
				m.write(name, []byte(text))
			}
			s, err := m.read()
			if c.want != "" {
				if !errors.Is(err, disk.ErrDamaged) || !strings.Contains(err.Error(), c.want) {
					t.Error(err)
				}
			} else if err != nil || s.Accepted != c.accepted || s.Current != c.current || s.Member != (c.files != nil) {
				t.Errorf("%+v %v", s, err)
			}
		})
	}
}

// TestOwners checks that a node's owner determines whether the node exists after startup.
func TestOwners(t *testing.T) {
	const living, dead, of255 = 0x100000000000007, 0x100000000000008, -0xfe5ffffffff000 // the last is ff01a00000001000
	other := messages.SessionID(living + 2)
	build := func(old353 bool, owner int64) (*tree.Tree, error) {
		b := NewBuilder()
		b.old353 = old353
		for _, x := range []txn.Txn{
			{Header: messages.TxnHeader{Zxid: 1, Session: living}, Body: &messages.CreateSessionTxn{Timeout: 5}},
			{Header: messages.TxnHeader{Zxid: 2, Session: other}, Body: &messages.CreateSessionTxn{Timeout: 5}},
			{Header: messages.TxnHeader{Zxid: 3}, Body: &messages.CreateTxn{Path: "/x", Owner: b.owner(uint64(owner)), ParentCreates: 1}},
		} {
			if err := b.Apply(&x); err != nil {
				t.Fatal(err)
			}
		}
		return b.Finish(4)
	}
	for _, c := range []struct {
		name   string
		old353 bool
		owner  uint64
		want   messages.Owner
		gone   bool
	}{
		{name: "nobody"},
		{name: "a living session", owner: living, want: living},
		{name: "a dead session", owner: dead, gone: true},
		{name: "container", owner: 1 << 63, want: messages.ContainerOwner},
		{name: "TTL", owner: 0xff00000000000005, want: messages.TTLOwner(5)},
		{name: "TTL of 3.5.3", old353: true, owner: 1<<63 | 5, want: messages.TTLOwner(5)},
		{name: "the same, taken for a session", owner: 1<<63 | 5, gone: true},
	} {
		made, err := build(c.old353, int64(c.owner))
		if err != nil {
			t.Errorf("%s: %v", c.name, err)
			continue
		}
		n, ok := made.LookupString("/x")
		root, _ := made.LookupString(messages.RootPath)
		if ok == c.gone || ok && n.Owner() != c.want || c.gone && root.Pzxid() != 4 {
			t.Errorf("%s: the node is there: %v, the root's pzxid is %v", c.name, ok, root.Pzxid())
		}
	}
	const want = "session 0xff01a00000001000 is from a ZooKeeper server with id 255"
	if _, err := build(false, of255); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("the node of a session that has ended: %v", err)
	}
	other = of255
	if _, err := build(false, 0); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("a session that has no ephemeral node yet: %v", err)
	}
}
