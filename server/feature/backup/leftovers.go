package backup

import (
	"strings"
	"time"

	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// abandonedAfter is how long another member's temporary file must be unchanged. A former leader may still be finishing it.
const abandonedAfter = time.Minute

// sighting is the state of a temporary file, and the earliest time at which it is known to have had that state.
type sighting struct {
	stat  disk.FileInfo
	since time.Time
}

// removeLeftovers removes the temporary files of this ensemble's interrupted backups and log copies. Every member removes its own, which
// are not being written because checks do not overlap. The leader also removes the others, once they have stopped changing.
func (s *Schedule) removeLeftovers(fsys disk.FS, h *lineage.History, now time.Time) {
	own, others := s.temporaryFiles(fsys, h)
	previous := s.sightings
	s.sightings = map[string]sighting{}
	for _, name := range others {
		stat, err := fsys.Stat(name)
		if err != nil || stat.IsDir || !s.o.Leads() {
			continue
		}
		seen, known := previous[name]
		switch {
		case !known || seen.stat != stat: // the modification time alone is no proof, because a file server has its own clock
			s.sightings[name] = sighting{stat, now}
		case max(now.Sub(seen.since), now.Sub(stat.ModTime)) >= abandonedAfter || len(s.service.env.Members.IDs()) <= 1:
			own = append(own, name)
		default:
			s.sightings[name] = seen
		}
	}
	for _, name := range own {
		if err := fsys.Remove(name); err == nil { // the next check tries again
			s.o.Log.Info().Str("file", name).Msg("removed a temporary file of an interrupted backup")
		}
	}
}

// temporaryFiles lists this ensemble's temporary files: those that this server has written, and those that may be another member's.
func (s *Schedule) temporaryFiles(fsys disk.FS, h *lineage.History) (own, others []string) {
	add := func(dir, name string, written bool) {
		switch {
		case !strings.HasSuffix(name, disk.TempSuffix):
		case written:
			own = append(own, bucket.Join(dir, name))
		default:
			others = append(others, bucket.Join(dir, name))
		}
	}
	names, _ := fsys.ReadDir(s.o.Dir) // the listing has reported any error
	for _, name := range names {
		if s.isScheduledName(name) || name == s.writeTestName() {
			add(s.o.Dir, name, strings.Contains(name, writerOf(s.o.Store.EnsembleID(), s.o.Store)))
		}
	}
	for _, l := range h.Archived {
		names, _ := fsys.ReadDir(l.Dir)
		for _, name := range names {
			if isSegmentCopy(strings.TrimSuffix(name, disk.TempSuffix)) {
				add(l.Dir, name, l.Directory == h.Own.Directory)
			}
		}
	}
	return own, others
}
