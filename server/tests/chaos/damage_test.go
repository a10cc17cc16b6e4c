package chaos

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// damagedKinds has a pattern for each kind of file in a member's own directory. The last match is damaged.
var damagedKinds = []string{
	"log/log.*", "snapshots/snapshot.*", "acceptedEpoch", "currentEpoch", "identity", "membership", "format", "origin", "endOfLog",
}

// fileDamage changes a file in place. middle is the middle of its data, which excludes the reserved space of a log segment.
type fileDamage struct {
	name  string
	apply func(f *os.File, middle int64) error
}

var fileDamages = []fileDamage{
	{"flipped bit", func(f *os.File, middle int64) error {
		b := make([]byte, 1)
		_, err := f.ReadAt(b, middle)
		if err == nil {
			_, err = f.WriteAt([]byte{b[0] ^ 4}, middle)
		}
		return err
	}},
	{"zeroed block", func(f *os.File, middle int64) error {
		const sector = 512
		_, err := f.WriteAt(make([]byte, min(sector, 2*middle)), middle/sector*sector)
		return err
	}},
	{"shortened", func(f *os.File, middle int64) error { return f.Truncate(middle) }},
	{"missing", func(f *os.File, _ int64) error { return os.Remove(f.Name()) }},
	// Permissions do not restrict root, but no user can read a directory as a file.
	{"unreadable", func(f *os.File, _ int64) error { return errors.Join(os.Remove(f.Name()), os.Mkdir(f.Name(), 0o700)) }},
}

// damageRow is one damage to one member.
type damageRow struct {
	kind            string
	damage          fileDamage
	leader, running bool
}

func (r damageRow) String() string {
	role, state := "follower", "stopped"
	if r.leader {
		role = "leader"
	}
	if r.running {
		state = "running"
	}
	return fmt.Sprintf("%s of a %s %s: %s", r.kind, state, role, r.damage.name)
}

// TestDamageHeals requires that an ensemble from troupe init returns to full health after each damage, without an operator and with every
// acknowledged write (L6). The whole table needs -long.
func TestDamageHeals(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	if sized(true, false) {
		healDamage(t, []damageRow{{kind: "log/log.*", damage: fileDamages[0]}, {kind: "identity", damage: fileDamages[1], leader: true}})
		return
	}
	for _, running := range []bool{true, false} {
		for _, kind := range damagedKinds {
			var rows []damageRow
			for _, d := range fileDamages {
				rows = append(rows, damageRow{kind, d, true, running}, damageRow{kind, d, false, running})
			}
			t.Run(fmt.Sprintf("%s,running=%v", filepath.Base(kind), running), func(t *testing.T) {
				t.Parallel()
				healDamage(t, rows)
			})
		}
	}
}

// healDamage applies the rows to one ensemble, one after the other.
func healDamage(t *testing.T, rows []damageRow) {
	e := shippedEnsemble(t, false)
	e.StartAll()
	var acknowledged []string
	for _, row := range rows {
		m := e.Follower()
		if row.leader {
			m = e.Leader()
		}
		acknowledged = e.writeNodes(m, acknowledged)
		if row.running {
			e.damageRunning(m, row)
		} else {
			m.Stop()
			e.damageFile(m, row)
			acknowledged = e.writeNodes(e.Running()[0], acknowledged)
			m.Start()
		}
		e.awaitHealth(row, acknowledged)
		t.Logf("healed: %v", row)
	}
}

// damageRunning waits for the repair, and then shows that the files are usable by restarting the member from them.
func (e *ensemble) damageRunning(m *servertest.Member, row damageRow) {
	if row.kind == "endOfLog" {
		e.awaitRecordedEnd(m)
	}
	repairs := m.Metrics()["repairs_total"]
	e.damageFile(m, row)
	servertest.Eventually(e.t, fmt.Sprintf("%v has repaired %v", m, row), func() bool {
		metrics := m.Metrics()
		return metrics["repairs_total"] > repairs && metrics["damaged_files"] == 0
	})
	m.Kill()
	m.Start()
	m.AwaitServing()
	if n := m.Metrics()["repairs_total"]; n != 0 {
		e.t.Errorf("%v: the next start needed %d more repairs", row, n)
	}
}

// awaitRecordedEnd waits until endOfLog has the member's last zxid. An update in progress would replace a damaged file without a repair.
func (e *ensemble) awaitRecordedEnd(m *servertest.Member) {
	servertest.Await(e.t, fmt.Sprintf("%v has recorded the end of its log", m), func() error {
		record, _ := os.ReadFile(filepath.Join(m.DataDir(), "troupe", "endOfLog"))
		var last uint64
		_, err := fmt.Sscanf(zxidLine.FindString(m.Word("srvr")), "Zxid: %v", &last)
		if err == nil && !bytes.Contains(record, fmt.Appendf(nil, " %016x ", last)) {
			err = fmt.Errorf("the last zxid is %#x, but the record is %q", last, record)
		}
		return err
	})
}

func (e *ensemble) damageFile(m *servertest.Member, row damageRow) {
	var file string
	servertest.Eventually(e.t, fmt.Sprintf("%v has a file %s", m, row.kind), func() bool {
		files, _ := filepath.Glob(filepath.Join(m.DataDir(), "troupe", row.kind))
		files = slices.DeleteFunc(files, func(name string) bool { return filepath.Ext(name) == ".tmp" })
		if len(files) > 0 {
			file = files[len(files)-1]
		}
		return file != ""
	})
	f, err := os.OpenFile(file, os.O_RDWR, 0)
	e.must(err)
	head := make([]byte, 1<<20)
	n, _ := f.ReadAt(head, 0)
	e.must(errors.Join(row.damage.apply(f, int64(len(bytes.TrimRight(head[:n], "\x00"))/2)), f.Close()))
}

// writeNodes creates some nodes through a member, one after the other, and appends their paths.
func (e *ensemble) writeNodes(m *servertest.Member, paths []string) []string {
	m.AwaitServing()
	c := m.Connect()
	defer c.Close()
	for range 20 {
		path := fmt.Sprintf("/n%d", len(paths))
		_, err := c.Create(servertest.Context(e.t), path, []byte(path), client.Persistent)
		e.must(err)
		paths = append(paths, path)
	}
	return paths
}

// awaitHealth waits for the status ok, and reads the nodes from each member.
func (e *ensemble) awaitHealth(row damageRow, paths []string) {
	e.AwaitServing()
	servertest.Await(e.t, fmt.Sprintf("the status is ok after %v", row), func() error {
		_, err := e.Run("status")
		return err
	})
	for _, m := range e.Members {
		e.requireNodes(m.Connect(), fmt.Sprintf("%v after %v", m, row), paths)
	}
}

func (e *ensemble) requireNodes(c *client.Client, where string, paths []string) {
	defer c.Close()
	ctx := servertest.Context(e.t)
	e.must(c.Sync(ctx, "/"))
	for _, path := range paths {
		if data, _, err := c.Get(ctx, path); err != nil || string(data) != path {
			e.t.Fatalf("%s: %s has the value %q: %v", where, path, data, err)
		}
	}
}

// A member runs without its log directory until the repair has created it.
func TestMissingLogDirectoryHeals(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	remove := func(f *os.File, _ int64) error { return os.RemoveAll(filepath.Dir(f.Name())) }
	healDamage(t, []damageRow{{kind: "log/log.*", damage: fileDamage{"directory missing", remove}}})
}
