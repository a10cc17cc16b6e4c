package persistence

import (
	"slices"
	"sync"
)

// maxRepairs is the number of repairs that the store remembers.
const maxRepairs = 16

// Repair describes damage that this process has repaired, or records that it has removed from the log at a leader's request.
type Repair struct {
	Problem string // what was wrong, including the file's path
	Action  string // what the server has done about it
	Kept    string // a shell pattern for the files that were moved aside; "" if there are none
	Routine bool   // no file was damaged: a leader's history has replaced the end of the log
}

// repairJournal holds the latest repairs of this process.
type repairJournal struct {
	notice func(string)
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

// note logs a repair and adds it to the journal.
func (j *repairJournal) note(r Repair) {
	text := r.Problem + "; " + r.Action
	if r.Kept != "" {
		text += "; the previous files are kept as " + r.Kept
	}
	j.notice(text)
	j.add(r)
}

func (j *repairJournal) add(r Repair) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.recent = append(j.recent[max(len(j.recent)-maxRepairs+1, 0):], r)
	j.total++
}
