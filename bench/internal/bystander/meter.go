package bystander

import (
	"sync"
	"time"
)

// MaxCores is the CPU usage of other processes and virtual machines above which a run is disturbed.
const MaxCores = 0.3

const (
	// minInterval is the shortest time between two samples.
	minInterval = 500 * time.Millisecond
	// restFactor limits the meter's own CPU usage on a machine with many processes: it rests this many times as long as a sample took.
	restFactor = 100
)

// Meter samples the processes of this machine in the background.
type Meter struct {
	stop    chan struct{}
	running sync.WaitGroup
	tally   tally
}

// Start starts a measurement. It returns nil if the operating system provides no list of processes.
func Start() *Meter {
	began := time.Now()
	first := readProcesses()
	if first == nil {
		return nil
	}
	took := time.Since(began)
	m := &Meter{stop: make(chan struct{}), tally: newTally(first, mayServe)}
	m.running.Go(func() {
		ticker := time.NewTicker(max(minInterval, restFactor*took))
		defer ticker.Stop()
		for {
			select {
			case <-ticker.C:
				m.tally.add(readProcesses())
			case <-m.stop:
				return
			}
		}
	})
	return m
}

// Stop ends the measurement and returns the CPU time used since Start. It must be called once. A nil Meter returns 0.
func (m *Meter) Stop() time.Duration {
	if m == nil {
		return 0
	}
	close(m.stop)
	m.running.Wait()
	m.tally.add(readProcesses())
	return m.tally.total()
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
