package machine

import (
	"runtime"
	"time"
)

// If the server's process IDs are unknown, the CPU time of other processes is a lower bound, so that a run is never blamed for the server's
// own work. A process is left out if it listens on a TCP port, as every server and proxy does, or if its sockets cannot be inspected.
// Kernel threads, which perform the server's I/O, and this process are left out too. A process that starts and exits between two samples is
// missed.

// MaxCores is the CPU usage of other processes and virtual machines above which a run is disturbed.
const MaxCores = 0.3

const (
	// firstDelay postpones the first sample, so that it delays neither the start of a run nor a short preparatory step.
	firstDelay = 20 * time.Millisecond
	// minInterval and maxInterval bound the time between two samples.
	minInterval, maxInterval = 500 * time.Millisecond, 5 * time.Second
	// restFactor limits the meter's own CPU usage on a machine with many processes: it rests this many times as long as a sample took.
	restFactor = 100
)

// Meter samples the processes of this machine in the background.
type Meter struct {
	stop chan struct{}
	used chan time.Duration
}

// StartMeter starts a measurement. It returns nil on systems other than Linux.
func StartMeter() *Meter {
	if runtime.GOOS != "linux" {
		return nil
	}
	m := &Meter{stop: make(chan struct{}), used: make(chan time.Duration)}
	go func() { m.used <- m.measure(time.Now()) }()
	return m
}

func (m *Meter) measure(began time.Time) time.Duration {
	if !m.rest(firstDelay) {
		return 0
	}
	sampled := time.Now()
	first := readProcesses()
	if first == nil {
		return 0
	}
	t, interval := newTally(first, mayServe), max(minInterval, min(restFactor*time.Since(sampled), maxInterval))
	for running := true; running; {
		if running = m.rest(interval); time.Since(began) >= MinTime {
			t.add(readProcesses())
		}
	}
	return t.total()
}

// rest waits for d, and reports whether the measurement is still running.
func (m *Meter) rest(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-m.stop:
		return false
	}
}

// Stop ends the measurement and returns the CPU time used since Start. It must be called once. It returns 0 for a nil Meter, and for a
// measurement shorter than MinTime.
func (m *Meter) Stop() time.Duration {
	if m == nil {
		return 0
	}
	close(m.stop)
	return <-m.used
}

// process identifies a process. The start time distinguishes processes that reuse an ID.
type process struct {
	pid     int
	started int64
}

// tally adds up the CPU time that processes use from sample to sample.
type tally struct {
	mayServe func(pid int) bool
	last     map[process]time.Duration
	used     map[process]time.Duration
	servers  map[process]bool
}

func newTally(first map[process]time.Duration, mayServe func(pid int) bool) tally {
	return tally{mayServe: mayServe, last: first, used: map[process]time.Duration{}, servers: map[process]bool{}}
}

// add records a sample. A process that turns out to be a server loses the time that was counted while it was starting.
func (t *tally) add(sample map[process]time.Duration) {
	for p, cpu := range sample {
		used := cpu - t.last[p]
		t.last[p] = cpu
		switch {
		case used <= 0 || t.servers[p]:
		case t.mayServe(p.pid):
			t.servers[p] = true
			delete(t.used, p)
		default:
			t.used[p] += used
		}
	}
}

func (t *tally) total() (cpu time.Duration) {
	for _, used := range t.used {
		cpu += used
	}
	return cpu
}
