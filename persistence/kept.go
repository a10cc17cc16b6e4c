package persistence

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// A repair deletes nothing. It renames a file to "kept.NUMBER.NAME" in the same directory, which needs no free space, and which no release
// reads at a start. The files of one repair share their number, and numbers increase.

const (
	keptPrefix = "kept."
	// maxRepairs is the number of repairs that the store remembers.
	maxRepairs = 16
)

// Repair describes damage that this process has repaired, or records that it has removed from the log at a leader's request.
type Repair struct {
	Problem string // what was wrong, including the file's path
	Action  string // what the server has done about it
	Kept    string // a shell pattern for the files that were moved aside; "" if there are none
	Routine bool   // no file was damaged: a leader's history has replaced the end of the log
}

// repairJournal holds the latest repairs of this process.
type repairJournal struct {
	mu     sync.Mutex
	recent []Repair
	total  int64
}

// Repairs returns the latest repairs of this process, oldest first, and the number of all of them. Any goroutine may call it.
func (s *Store) Repairs() (recent []Repair, total int64) {
	j := &s.repairs
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Clone(j.recent), j.total
}

// noteRepair logs a repair and adds it to the journal.
func (s *Store) noteRepair(r Repair) {
	text := r.Problem + "; " + r.Action
	if r.Kept != "" {
		text += "; the previous files are kept as " + r.Kept
	}
	s.o.Notice(text)
	s.repairs.add(r)
}

func (j *repairJournal) add(r Repair) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.recent = append(j.recent[max(len(j.recent)-maxRepairs+1, 0):], r)
	j.total++
}

// keptNumber returns the number in the name of a kept file. The result ok is false for every other name.
func keptNumber(name string) (number int, ok bool) {
	rest, kept := strings.CutPrefix(name, keptPrefix)
	digits, _, _ := strings.Cut(rest, ".")
	number, err := strconv.Atoi(digits)
	return number, kept && err == nil
}

// keptDirs returns the directories that may have kept files.
func (d *DataDir) keptDirs() []string {
	return []string{path.Dir(d.EpochDir), d.EpochDir, d.SnapshotDir, d.LogDir}
}

// nextKeptPrefix returns the prefix for the names of the files that the next repair keeps.
func (d *DataDir) nextKeptPrefix() (string, error) {
	last := 0
	for _, dir := range d.keptDirs() {
		names, err := d.fs.ReadDir(dir)
		if err != nil && dir != path.Dir(d.EpochDir) { // the server needs no permission to list dataDir
			return "", fmt.Errorf("list data directory %s: %w", dir, err)
		}
		for _, name := range names {
			if number, ok := keptNumber(name); ok {
				last = max(last, number)
			}
		}
	}
	return fmt.Sprintf("%s%06d.", keptPrefix, last+1), nil
}

// moveAside durably renames a file to its name with a prefix from nextKeptPrefix.
func (d *DataDir) moveAside(prefix, file string) error {
	dir := path.Dir(file)
	err := d.fs.Rename(file, path.Join(dir, prefix+path.Base(file)))
	if err == nil {
		err = d.fs.SyncDir(dir)
	}
	if err != nil {
		return fmt.Errorf("move %s aside: %w", file, err)
	}
	return nil
}
