package persistence

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"testing"
	"text/tabwriter"

	"github.com/cockroachdb/datadriven"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
)

// TestOutcomes pins the outcome of a start for each file, kind of damage and kind of server.
func TestOutcomes(t *testing.T) {
	l := newLife(1, disk.NewMemFS())
	l.every = 30
	s, r, err := l.open()
	disktest.Must(t, err)
	members, err := messages.ParseMembership("server.1=a:1:2\nserver.2=b:1:2")
	disktest.Must(t, errors.Join(err, s.SetMembership(Memberships{Configured: members, Current: members}), l.run(s, r, 50)))
	disktest.Must(t, s.SetIdentity(Identity{Roster: messages.Roster{Ensemble: 9, Confirmed: true}, AdmittedAs: 1, Member: true}))
	disktest.Must(t, errors.Join(s.SetEpoch(AcceptedEpochFile, 7), s.SetEpoch(CurrentEpochFile, 7), s.Replicated(), r.Log.Close()))

	datadriven.RunTest(t, "testdata/outcomes", func(t *testing.T, d *datadriven.TestData) string {
		var out strings.Builder
		w := tabwriter.NewWriter(&out, 0, 0, 2, ' ', 0)
		fmt.Fprint(w, "files\tdamage\tstandalone\tconfigured\tjoined")
		for pattern := range strings.FieldsSeq(d.Input) {
			for _, damage := range d.CmdArgs {
				fmt.Fprintf(w, "\n%s\t%s", path.Base(pattern), damage.Key)
				for _, kind := range []string{"standalone", "configured", "joined"} {
					o := l.o
					o.Repairable, o.DistrustEmpty = kind != "standalone", kind == "joined"
					fmt.Fprint(w, "\t", startTwice(t, o, pattern, damage.Key))
				}
			}
		}
		disktest.Must(t, w.Flush())
		return out.String()
	})
}

// startTwice starts a copy of a server with damage to the files that match a pattern, and again after those files have returned.
func startTwice(t *testing.T, o StoreOptions, pattern, damage string) string {
	intact := o.FS.(*disk.MemFS)
	m := intact.CrashClone(nil)
	faulty := disktest.NewFaultFS(m)
	originals := map[string][]byte{}
	for line := range strings.Lines(disktest.Files(m)) {
		name := strings.Fields(line)[0]
		if match, _ := path.Match(pattern, name); !match && !strings.HasPrefix(name, pattern+"/") {
			continue
		}
		originals[name] = contentsOf(t, m, name)
		switch damage {
		case "missing":
			disktest.Must(t, m.Remove(name))
		case "flipped":
			disktest.Flip(t, m, name, int64(len(originals[name])/2), 1)
		case "unreadable":
			faulty.Inject(disktest.Fault{Op: disktest.OpRead, Pattern: path.Base(name), Err: disktest.ErrIO})
		case "denied":
			faulty.Inject(disktest.Fault{Op: disktest.OpOpen, Pattern: path.Base(name), Err: fs.ErrPermission})
		}
	}
	if damage == "absent" {
		disktest.RemoveAll(t, m, pattern)
	}
	o.FS = faulty
	first := outcome(o)
	faulty.Clear()
	for name, contents := range originals {
		disktest.Must(t, errors.Join(disk.MkdirDurable(m, path.Dir(name)), disk.WriteFileAtomic(m, name, contents)))
	}
	return strings.TrimSuffix(first+", then "+outcome(o), ", then starts 50")
}

func outcome(o StoreOptions) string {
	s, err := OpenStore(o)
	if err != nil {
		return "refuses"
	}
	defer s.Close()
	r, err := s.Recover(noTime, nil)
	if err == nil && !o.Repairable {
		err = s.BeginStandalone(r)
	}
	switch doubt, waits := errors.AsType[*Doubt](err); {
	case waits && doubt.Reason.HidesFiles():
		return fmt.Sprintf("blocked %d", uint64(doubt.Last))
	case waits && doubt.Reason.HistoryLoads():
		return fmt.Sprintf("offers %d", uint64(doubt.Last))
	case waits:
		return fmt.Sprintf("waits %d", uint64(doubt.Last))
	case err != nil:
		return "refuses"
	case !s.MayVote():
		return fmt.Sprintf("unsynced %d", uint64(r.Tree.LastZxid()))
	case s.Identity().Renewal != 0:
		return fmt.Sprintf("new id %d", uint64(r.Tree.LastZxid()))
	}
	return fmt.Sprintf("starts %d", uint64(r.Tree.LastZxid()))
}
