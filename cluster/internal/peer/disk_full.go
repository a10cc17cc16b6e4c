package peer

import (
	"time"

	"github.com/troupekeeper/troupe/persistence"
)

// If a member stopped leading or following because its disk was full, a new attempt would fail in the same way. The member therefore
// abstains from elections, so that the others elect a leader with free space, and it follows that leader in memory only
// (zab/actor_learner_disk_full.go). While there is no leader, the peer checks for free space. Once there is a leader, the sync stage does.

// spaceCheckInterval is the time between two checks for free space.
const spaceCheckInterval = time.Second

// spaceCheckDue is the timer event of a member that waits for disk space with the given state.
type spaceCheckDue struct{ data *persistence.Recovered }

// awaitSpace keeps the next role from voting and from writing to the disk. It may wait.
func (s *search) awaitSpace() {
	m := s.m
	m.onDisk(StartShortage{}, func(Done) {
		m.emit(Measure{DiskFull, 1})
		m.log(Error, "disk full: until space is freed, this server does not vote and follows the leader in memory only")
		m.after(spaceCheckInterval, spaceCheckDue{m.data})
	})
}

// checkSpace checks for free space while this member has no leader, and lets the member vote again if there is enough. It may wait.
func (s *search) checkSpace(e spaceCheckDue) {
	m := s.m
	switch m.state.(type) {
	case *pausing, *endingReads:
		m.after(spaceCheckInterval, e)
	case *looking, *readOnly:
		if m.data != e.data {
			return
		}
		m.onDisk(CheckShortage{}, func(Done) {
			if m.data.Full != nil {
				m.after(spaceCheckInterval, e)
				return
			}
			m.emit(Measure{DiskFull, 0})
			m.log(Info, "disk space is available again; this server resumes voting")
			s.start()
		})
	}
}
