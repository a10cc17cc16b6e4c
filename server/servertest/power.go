package servertest

import (
	"errors"
	"os"
	"path/filepath"
)

// createVolumes gives each member a file system for its DataDir that can lose power. If that is not possible, all members keep the
// directory that they have.
func (e *Ensemble) createVolumes() {
	e.noPowerFailures = errors.New("power failures need Options.Program and Options.PowerFailures")
	if e.options.Program == nil || !e.options.PowerFailures {
		return
	}
	for _, m := range e.Members {
		e.noPowerFailures = m.createVolume()
		if e.noPowerFailures != nil {
			e.closeVolumes()
			return
		}
	}
}

// createVolume moves the files in DataDir to a volume. The volume is mounted in a namespace, so it does not outlast the test's process.
func (m *Member) createVolume() (err error) {
	if m.e.notSeparate != nil {
		m.mounts = newHost()
		m.mounts.do(func() { err = separateMounts() })
	}
	if err := errors.Join(err, os.MkdirAll(m.DataDir(), 0o700)); err != nil {
		return err
	}
	m.OnHost(func() { m.volume, err = mountVolume(filepath.Join(m.Dir(), "data.ext4"), m.DataDir()) })
	return err
}

func (e *Ensemble) closeVolumes() {
	for _, m := range e.Members {
		if m.volume != nil {
			m.OnHost(m.volume.close)
		}
		if m.mounts != nil {
			m.mounts.close()
		}
		m.volume, m.mounts = nil, nil
	}
}

// PowerFailures returns nil if CutPower is available, and otherwise the reason why not.
func (e *Ensemble) PowerFailures() error { return e.noPowerFailures }

// CutPower kills the processes of the members at the same time, and discards the changes of their files and directories that the kernel has
// not written to the disk. It also applies to a member that is not running. It skips the test if PowerFailures returns an error.
func (e *Ensemble) CutPower(members ...*Member) {
	e.t.Helper()
	if e.noPowerFailures != nil {
		e.t.Skipf("this test needs power failures: %v", e.noPowerFailures)
	}
	// After SIGKILL no system call returns to the process, so it cannot act on the result of an fsync that the failure interrupts.
	var killed []*Member
	for _, m := range members {
		if m.Running() {
			m.Signal(os.Kill)
			killed = append(killed, m)
		}
	}
	var err error
	for _, m := range members {
		m.OnHost(func() { err = m.volume.fail() })
		e.must(err)
	}
	for _, m := range killed {
		_ = m.AwaitExit() // the result is the signal
	}
	for _, m := range members {
		// A process that another test is starting holds copies of the test's open files until its exec, which keeps the volume busy.
		Await(e.t, "the disk of "+m.String()+" is mounted again", func() error {
			m.OnHost(func() { err = m.volume.remount() })
			return err
		})
	}
}

// FlushDisks writes the cached data of all members. Linux writes a whole file back 30 seconds after its first unwritten change, so a test
// that must lose later writes calls this immediately before them.
func (e *Ensemble) FlushDisks() {
	e.t.Helper()
	if e.noPowerFailures != nil {
		e.t.Skipf("this test needs power failures: %v", e.noPowerFailures)
	}
	for _, m := range e.Members {
		var err error
		m.OnHost(func() { err = m.volume.flush() })
		e.must(err)
	}
}
