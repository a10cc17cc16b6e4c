package backup

import (
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	file "github.com/troupekeeper/troupe/persistence/backup"
)

func TestPredecessor(t *testing.T) {
	const here, elsewhere = "server.1=zk1:2888:3888\nversion=0", "server.1=other:2888:3888\nversion=0"
	members, err := messages.ParseMembership(here)
	if err != nil {
		t.Fatal(err)
	}
	backup := func(id messages.EnsembleID, members string, at int64) file.Info {
		return file.Info{Ensemble: id, Members: members, Time: time.Unix(at, 0)}
	}
	withData := func(b file.Info) file.Info {
		b.Nodes = 5
		return b
	}
	own, now := backup(1, here, 10), time.Unix(20, 0)
	for _, c := range []struct {
		name   string
		listed []file.Info
		want   messages.EnsembleID
		same   bool
	}{
		{"only its own", []file.Info{own}, 0, false},
		{"the same hosts, twice", []file.Info{own, withData(backup(2, here, 5)), withData(backup(3, here, 1))}, 2, true},
		{"data only in the first one's log", []file.Info{own, backup(2, here, 2), backup(3, here, 5), backup(4, elsewhere, 1)}, 2, true},
		{"other hosts", []file.Info{own, backup(2, elsewhere, 5)}, 2, false},
		{"a neighbor that is running", []file.Info{own, backup(2, elsewhere, 5), backup(2, elsewhere, 15)}, 0, false},
		{"a running neighbor with the same names", []file.Info{own, backup(2, here, 5), backup(2, here, 15)}, 0, false},
		{"a postdated backup", []file.Info{own, backup(2, elsewhere, 5), backup(2, elsewhere, 99)}, 2, false},
		{"an empty ensemble in between", []file.Info{backup(3, here, 7), own, withData(backup(2, here, 5))}, 2, true},
	} {
		own := ensemble{id: 1, members: members, since: now, systemNodes: 4}
		var got file.Info
		if all := predecessors(c.listed, own, now); len(all) > 0 {
			got = all[0]
			if f := restoreAdvice("/b", all, own, now); strings.Contains(f.Text, "compare them") != (len(all) > 1) {
				t.Errorf("%s: %s", c.name, f.Text)
			}
		}
		if same := shareAddress(got.Members, members); got.Ensemble != c.want || same != c.same {
			t.Errorf("%s: ensemble %v, same members %v", c.name, got.Ensemble, same)
		}
	}
}

func TestWildcardIsNoSharedAddress(t *testing.T) {
	const wildcard = "server.1=0.0.0.0:2888:3888\n"
	members, err := messages.ParseMembership(wildcard + "server.2=zk2:2888:3888\nversion=0")
	if err != nil {
		t.Fatal(err)
	}
	for host, want := range map[string]bool{"zk2": true, "other": false} {
		if got := shareAddress(wildcard+"server.2="+host+":2888:3888\nversion=0", members); got != want {
			t.Errorf("%s: got %v, want %v", host, got, want)
		}
	}
}
