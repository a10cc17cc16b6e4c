package zookeeper_test

import (
	"path/filepath"
	"testing"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/zookeeper"
	"github.com/troupekeeper/troupe/persistence/zookeeper/fixturetest"
)

// releases maps each release to the range of releases that its files are detected as.
var releases = map[string]string{
	"3.4": "3.4", "3.5": "3.5", "3.6": "3.6 to 3.8", "3.7": "3.6 to 3.8", "3.8": "3.6 to 3.8", "3.9": "3.9",
}

// TestDataDirectories reads data directories written by real ZooKeeper servers, and compares each with the tree that the same release loads
// from it.
func TestDataDirectories(t *testing.T) {
	for _, c := range []struct {
		name    string
		log     string // the log directory, if it is separate from the snapshots
		checked bool   // the transactions have digests
		notices int
	}{
		{name: "3.4.14"}, {name: "3.5.10"}, {name: "3.6.4", checked: true}, {name: "3.7.2", checked: true},
		{name: "3.8.4", checked: true}, {name: "3.9.5", checked: true},
		{name: "gz-3.9.5", checked: true}, {name: "snappy-3.9.5", checked: true},
		{name: "split-3.8.4", log: "log", checked: true}, {name: "nosnap-3.4.14"},
		{name: "cut-3.8.4", checked: true, notices: 1}, {name: "zeros-3.8.4", checked: true, notices: 1},
		{name: "half-3.9.5", checked: true, notices: 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := fixturetest.Folder(t, c.name)
			o := zookeeper.ReadOptions{DataDir: filepath.Join(dir, "data")}
			if c.log != "" {
				o.LogDir = filepath.Join(dir, c.log)
			}
			s := read(t, o)
			want := fixturetest.Read(t, c.name)
			fixturetest.Compare(t, s.Tree, want)
			if s.Release != releases[want.Release[:3]] {
				t.Errorf("it is of release %s, expected %s", s.Release, want.Release)
			}
			if s.Checked > 0 != c.checked || len(s.Notices) != c.notices || s.Member || s.Replayed == 0 {
				t.Errorf("%d digests of %d transactions were compared, a member: %v, notices: %q", s.Checked, s.Replayed, s.Member, s.Notices)
			}
		})
	}
}

// TestMembers reads the data directories of an ensemble's members. The member with the latest transaction must have the expected tree.
func TestMembers(t *testing.T) {
	for name, epoch := range map[string]uint32{"ensemble-3.4.14": 3, "ensemble-3.8.4": 2} {
		t.Run(name, func(t *testing.T) {
			dir := fixturetest.Folder(t, name)
			var newest *zookeeper.State
			for _, member := range []string{"1", "2", "3"} {
				s := read(t, zookeeper.ReadOptions{DataDir: filepath.Join(dir, member, "data")})
				if !s.Member || s.Current > epoch || s.Accepted < s.Current || s.Last.Epoch() > s.Current {
					t.Errorf("member %s ends at %v with the epochs %d and %d", member, s.Last, s.Accepted, s.Current)
				}
				if newest == nil || s.Last > newest.Last {
					newest = s
				}
			}
			fixturetest.Compare(t, newest.Tree, fixturetest.Read(t, name))
		})
	}
}

func read(t *testing.T, o zookeeper.ReadOptions) *zookeeper.State {
	t.Helper()
	if found, err := zookeeper.Holds(disk.OSFS{}, o.DataDir, o.LogDir); !found || err != nil {
		t.Errorf("no ZooKeeper's data were found: %v", err)
	}
	s, err := zookeeper.Read(disk.OSFS{}, o)
	if err != nil {
		t.Fatal(err)
	}
	if s.Tree.LastZxid() != s.Last {
		t.Errorf("the tree is of %v, the last transaction is %v", s.Tree.LastZxid(), s.Last)
	}
	return s
}
