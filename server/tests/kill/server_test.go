package kill

import (
	"errors"
	"maps"
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tests/modeltest"
)

// memDataDir is the data directory on a disk in memory.
const memDataDir = "/troupe-test-data"

// settings are the keys of zoo.cfg that change from start to start.
type settings map[string]string

// testServer is a standalone server with the history of its clients. It is a process, or it runs in the test's process on a disk in memory
// whose operations can be made to fail.
type testServer struct {
	*servertest.Member
	t        *testing.T
	ensemble *servertest.Ensemble
	recorder *modeltest.Recorder
	starts   []time.Time // a moment before each start

	disk  *disk.MemFS       // nil for a process
	fault *disktest.FaultFS // wraps disk for the current start
}

// newServer configures a server, which is a process unless program is nil.
func newServer(t *testing.T, program *servertest.Program) *testServer {
	t.Helper()
	features := modeltest.Features{Keeper: true}
	s, keys := &testServer{t: t}, servertest.Keys("admin.enableServer=false", "preAllocSize=")
	maps.Copy(keys, features.Keys())
	if program == nil {
		s.disk, keys["dataDir"] = disk.NewMemFS(), memDataDir
	}
	s.ensemble = servertest.New(t, servertest.Options{Program: program, Keys: keys, PowerFailures: true})
	s.Member, s.recorder = s.ensemble.Members[0], modeltest.NewRecorder(s.ensemble, features)
	return s
}

// startMemServer starts a server on the given disk.
func startMemServer(t *testing.T, fsys *disk.MemFS, more settings) *testServer {
	t.Helper()
	s := newServer(t, nil)
	s.disk = fsys
	s.start(more)
	return s
}

func (s *testServer) newSession(name string, timeout time.Duration) *modeltest.Session {
	return s.recorder.NewSession(name, timeout, servertest.Timeout)
}

// configure prepares the next start, and returns s. It reads the log, because a start purges it.
func (s *testServer) configure(more settings) *testServer {
	s.readLog()
	s.starts = append(s.starts, time.Now())
	if s.disk != nil {
		s.fault = disktest.NewFaultFS(s.disk)
		s.FS = s.fault
	}
	s.Configure()
	for key, value := range more {
		s.Set(key + "=" + value)
	}
	return s
}

// start starts the server and waits until it serves.
func (s *testServer) start(more settings) {
	s.t.Helper()
	s.configure(more).Start()
	s.AwaitServing()
}

func (s *testServer) readLog() {
	if s.disk != nil {
		s.recorder.Logs.Read("", s.disk, memDataDir)
	} else {
		s.OnHost(func() { s.recorder.Logs.Read("", disk.OSFS{}, s.DataDir()) })
	}
}

// cutPower ends the server and discards unsynced data. On a disk in memory, rng selects sectors that survive, unless it is nil.
func (s *testServer) cutPower(rng *rand.Rand) {
	s.t.Helper()
	if s.disk == nil {
		s.ensemble.CutPower(s.Member)
		return
	}
	s.recorder.MayRefuse(messages.ErrNotReadOnly) // a server whose disk is gone cannot reserve space
	s.fault.CutPower(0)
	s.Stop()
	if rng != nil && rng.IntN(4) == 0 {
		rng = nil
	}
	s.disk = s.disk.CrashClone(rng)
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

// startCut starts a server on a disk in memory that stops working after the given number of changes. It reports whether the server
// served. The caller must call cutPower next.
func (s *testServer) startCut(changes int, more settings) (served bool) {
	s.t.Helper()
	s.configure(more).fault.CutPower(changes)
	err := s.TryStart()
	if err != nil && !errors.Is(err, disktest.ErrPowerCut) {
		s.t.Fatalf("start with the power cut after %d changes: %v", changes, err)
	}
	return err == nil
}
