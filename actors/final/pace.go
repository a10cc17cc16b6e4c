package final

import "time"

// The snapshotter works for workTime microseconds, then pauses for a multiple of that time to leave the CPU and the disk to client
// requests. On a machine with two CPUs, longer work periods noticeably increase write latency.
const (
	workTime = 500
	// The length of a pause, as a multiple of the time worked. restUrgent applies when a caller is waiting for the snapshot, the log
	// grows too fast or the server is quiet, restSlowDisk applies while the disk is slow, and restNormal applies otherwise.
	restUrgent, restNormal, restSlowDisk = 3, 12, 48
	// maxRest is the maximum length of a pause, in microseconds. Without it, a disk stall during a work period would be followed by a
	// pause many times as long. A snapshot of a million nodes pauses about 1,000 times.
	maxRest = 100_000
)

// The disk counts as slow when the average duration of recent log fsyncs exceeds max(2*baseline, slowFsync) microseconds. The baseline
// is the average while no snapshot is being written.
const (
	slowFsync             = 2000
	minRecentFsyncs       = 8  // fsyncs needed to assess the disk
	minBaselineFsyncs     = 64 // fsyncs needed for the baseline without a snapshot
	maxRestsPerAssessment = 16 // assess the disk after this many pauses even with too few fsyncs
)

// fsyncs holds the number of log fsyncs and their total duration in microseconds.
type fsyncs struct{ time, count int64 }

// since returns the difference from an earlier reading. The counters may have been reset in between.
func (f fsyncs) since(earlier fsyncs) fsyncs {
	if f.count < earlier.count {
		return f
	}
	return fsyncs{f.time - earlier.time, f.count - earlier.count}
}

// pace decides how long the snapshotter pauses, so that snapshots use only the disk bandwidth that requests do not need. The
// snapshotter speeds up once the log has grown by half the size of the snapshot, because recovery after a crash has to replay that log.
type pace struct {
	baseline int64  // fsync duration without a snapshot, in microseconds; 0 if unknown
	last     fsyncs // fsync counters at the last assessment
	rests    int    // pauses since the last assessment
	slow     bool
}

// begin is called at the start of each snapshot. The fsyncs since the previous snapshot provide the baseline, because during that time
// this server used the disk only for the log.
func (p *pace) begin(now fsyncs) {
	if idle := now.since(p.last); idle.count >= minBaselineFsyncs {
		p.baseline = idle.time / idle.count
	}
	p.last, p.rests, p.slow = now, 0, false
}

func (p *pace) end(now fsyncs) { p.last = now }

// workPeriod describes the snapshotter's work since its last pause, and the current conditions.
type workPeriod struct {
	worked      int64 // microseconds
	written     int64 // bytes of the snapshot so far
	grown       int64 // bytes of log since the snapshot began
	maxLogBytes int64 // maximum bytes of log between two snapshots
	awaited     bool  // a caller is waiting for this snapshot or the next one
	quiet       bool  // the server has few requests
	fsyncs      fsyncs
}

// rest returns the duration of the next pause.
func (p *pace) rest(s workPeriod) time.Duration {
	p.assessDisk(s.fsyncs)
	times := int64(restNormal)
	switch {
	case s.awaited, s.quiet && !p.slow, !s.quiet && s.grown > min(s.written, s.maxLogBytes)/2:
		times = restUrgent
	case p.slow:
		times = restSlowDisk
	}
	return time.Duration(min(s.worked*times, maxRest)) * time.Microsecond
}

func (p *pace) assessDisk(now fsyncs) {
	p.rests++
	latest := now.since(p.last)
	if latest.count < minRecentFsyncs && p.rests < maxRestsPerAssessment {
		return
	}
	p.slow = latest.count > 0 && latest.time/latest.count > max(2*p.baseline, slowFsync)
	p.last, p.rests = now, 0
}
