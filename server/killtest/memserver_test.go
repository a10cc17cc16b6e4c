package killtest

import (
	"errors"
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/servertest"
)

// settings are the keys of zoo.cfg that change from start to start.
type settings map[string]string

// newServer configures a standalone server, which is a process unless program is nil.
func newServer(t *testing.T, program *servertest.Program, keys ...string) *servertest.Member {
	t.Helper()
	keys = append(keys, "admin.enableServer=false", "preAllocSize=")
	return servertest.New(t, servertest.Options{Program: program, Keys: servertest.Keys(keys...)}).Members[0]
}

// apply replaces the settings of the previous start.
func (s settings) apply(m *servertest.Member) {
	m.Configure()
	for key, value := range s {
		m.Set(key + "=" + value)
	}
}

// memServer is a whole server in this process, on a disk in memory whose power can be cut and whose operations can be
// made to fail.
type memServer struct {
	*servertest.Member
	fault   *disk.FaultFS
	started time.Time
}

// newMemServer creates a server without a disk.
func newMemServer(t *testing.T) *memServer {
	t.Helper()
	return &memServer{Member: newServer(t, nil, "dataDir=/troupe-test-data")}
}

// on sets the disk and the settings for the next start, and returns m.
func (m *memServer) on(fsys *disk.MemFS, more settings) *memServer {
	m.fault, m.started = disk.NewFaultFS(fsys), time.Now()
	m.FS = m.fault
	more.apply(m.Member)
	return m
}

// startMemServer starts a server that must start.
func startMemServer(t *testing.T, fsys *disk.MemFS, more settings) *memServer {
	t.Helper()
	m := newMemServer(t)
	m.on(fsys, more).Start()
	return m
}

// drawMem picks settings for which snapshots, new segments and purges come often.
func drawMem(rng *rand.Rand) settings {
	s := settings{
		"snapCount":    strconv.Itoa([...]int{10, 40, 200, 100000}[rng.IntN(4)]),
		"preAllocSize": strconv.Itoa([...]int{4, 4, 16, 256}[rng.IntN(4)]),
	}
	s["txnLogSizeLimitInKb"] = s["preAllocSize"]
	if rng.IntN(2) == 0 {
		s["snapshot.compression.method"] = "zstd"
	}
	return s
}

// afterPowerCut is the disk as it is found when the power is back: the strictest way in one case of four.
func afterPowerCut(disk *disk.MemFS, rng *rand.Rand) *disk.MemFS {
	if rng.IntN(4) == 0 {
		return disk.CrashClone(nil)
	}
	return disk.CrashClone(rng)
}

// startCut starts a server and cuts its power so many changes later. It reports whether the server served; it is gone
// in any case.
func (m *memServer) startCut(t *testing.T, fsys *disk.MemFS, changes int, more settings) (served bool) {
	t.Helper()
	m.on(fsys, more).fault.CutPower(changes)
	err := m.TryStart()
	if err != nil && !errors.Is(err, disk.ErrPowerCut) {
		t.Fatalf("start with the power cut after %d changes: %v", changes, err)
	}
	m.fault.CutPower(0)
	m.Stop()
	return err == nil
}
