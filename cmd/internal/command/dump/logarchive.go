package dump

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// archivedLogName matches the directory of one server's log in a backup directory; see persistence/FORMAT.md.
var archivedLogName = regexp.MustCompile(`^[0-9a-f]{16}(-|$)`)

const archiveRemedy = "restore the file from a copy; otherwise run troupe backup save, so that later states do not depend on it"

// archivedLogs returns the directories of the archived logs, or nil if the place is not the archive of a backup directory.
func (p Place) archivedLogs(fsys disk.FS) (dirs []string) {
	if segments, err := p.segments(fsys); err != nil || len(segments) > 0 {
		return nil
	}
	names, _ := fsys.ReadDir(p.Dir) // the directory has just been listed
	for _, name := range names {
		if archivedLogName.MatchString(name) {
			dirs = append(dirs, path.Join(p.Dir, name))
		}
	}
	return dirs
}

// checkArchive is CheckLog for the archived logs of a backup directory. It reads each segment separately, because a server's archived log
// omits the terms of other leaders.
func checkArchive(ctx context.Context, fsys disk.FS, backups string, logs []string, style Style, out io.Writer) (intact bool, err error) {
	intact, read := true, 0
	for _, dir := range logs {
		segments, err := txnlog.ListSegments(fsys, dir)
		if err != nil {
			return false, err
		}
		fmt.Fprintf(out, "archived log in %s\n", dir)
		labeled, err := checkLabel(fsys, dir, out)
		if err != nil {
			return false, err
		}
		intact = intact && labeled
		sums := map[string]*segmentSum{}
		for _, seg := range segments {
			sums[seg.Path] = &segmentSum{}
			ok, err := checkArchived(ctx, fsys, seg.Path, sums[seg.Path], out)
			if wasRemoved(fsys, seg.Path, err) {
				continue
			}
			if err != nil {
				return false, err
			}
			intact = intact && ok
			read++
		}
		printSegments(out, fsys, Place{}, segments, sums, style)
	}
	if read == 0 {
		return false, fmt.Errorf("no archived log segments in %s", backups)
	}
	fmt.Fprintf(out, "%s read; troupe backup list shows which times they cover, and troupe backup inspect FILE verifies a backup\n",
		text.Plural(read, "segment"))
	if !intact {
		_, err = fmt.Fprintln(out, "the archived log is DAMAGED")
		return false, err
	}
	gaps, err := archive.Gaps(ctx, fsys, backups)
	for _, gap := range gaps {
		fmt.Fprintf(out, "MISSING: %v\n", gap)
	}
	if err != nil || len(gaps) > 0 {
		return false, err
	}
	_, err = fmt.Fprintln(out, "intact")
	return true, err
}

// checkLabel reports whether the file that assigns an archived log to its ensemble is undamaged. Early releases wrote none.
func checkLabel(fsys disk.FS, dir string, out io.Writer) (intact bool, err error) {
	const maxBytes = 4 << 20
	file := path.Join(dir, "timelines")
	text, err := disk.ReadSmallFile(fsys, file, maxBytes)
	switch {
	case isMissing(err):
		fmt.Fprintf(out, "notice: %s is missing, so a restore may ignore this log\n", file)
	case err != nil:
		return false, err
	case !json.Valid(text):
		fmt.Fprintf(out, "DAMAGED: %s is not valid JSON, so a restore may ignore this log: %s\n", file, archiveRemedy)
		return false, nil
	}
	return true, nil
}

// checkArchived reads one archived segment into sum, and describes any damage on out.
func checkArchived(ctx context.Context, fsys disk.FS, file string, sum *segmentSum, out io.Writer) (intact bool, err error) {
	dir := path.Dir(file)
	s := scan{fs: &view{FS: fsys, dir: dir, names: []string{path.Base(file)}}, place: Place{Dir: dir}}
	err = s.each(ctx, func(t *Txn) error {
		sum.add(&t.Header)
		return nil
	})
	damage := s.found.damage
	if errors.As(err, &damage) { // an encrypted file that fails authentication
		err = nil
	}
	for _, n := range s.found.notices {
		if strings.HasSuffix(dir, "-current") && n.CutOff && n.Intact == 0 {
			fmt.Fprintf(out, "notice: the update of %s at byte %d is in progress or was interrupted\n", file, n.Offset)
		} else {
			damage = &disk.DamageError{File: file, Offset: n.Offset, What: n.Reason}
		}
	}
	if damage != nil {
		damage.Lost, damage.Remedy = "point-in-time restore from this position until the next backup", archiveRemedy
		printDamage(out, damage)
	}
	return damage == nil, err
}

// wasRemoved reports whether err means that a running server has removed a listed file. A broken symbolic link is still listed.
func wasRemoved(fsys disk.FS, file string, err error) bool {
	if !isMissing(err) {
		return false
	}
	names, err := fsys.ReadDir(path.Dir(file))
	return err == nil && !slices.Contains(names, path.Base(file))
}
