package servertest

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/troupekeeper/troupe/actors/actortest/testinput"
)

// readClock is the statement of time.Now to which the build adds the offset.
const readClock = "sec, nsec, mono := runtimeNow()"

// calendarSource is added to the package time. Any change of it recompiles all packages.
const calendarSource = `package time

import (
	"sync/atomic"
	"syscall"
	"unsafe"
)

var calendarOffset = mapCalendar()

func mapCalendar() *atomic.Int64 {
	path, _ := syscall.Getenv("SERVERTEST_CALENDAR")
	fd, err := syscall.Open(path, syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err != nil {
		panic("open the calendar: " + err.Error())
	}
	defer syscall.Close(fd)
	shared, err := syscall.Mmap(fd, 0, 8, syscall.PROT_READ, syscall.MAP_SHARED)
	if err != nil {
		panic("map the calendar: " + err.Error())
	}
	return (*atomic.Int64)(unsafe.Pointer(&shared[0]))
}
`

// The build uses the directory and the environment from before any test has changed them.
var (
	startDir, _ = os.Getwd()
	startEnv    = os.Environ()
)

// Calendar is a wall clock that a test can advance for the servers and the commands of Program, and for the ensemble's clients.
// Monotonic time, and therefore all timers and timeouts, and the modification times of files stay real.
type Calendar struct {
	Program *Program

	offset *atomic.Int64 // in seconds; all processes map the same file
}

// NewCalendar builds the binary of this source tree with a time.Now that follows the calendar. The first build compiles all packages again.
// NewCalendar skips the test if the Go installation does not permit that change.
func NewCalendar(t testing.TB) *Calendar {
	t.Helper()
	testinput.Uncached()
	dir := t.TempDir()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("build a binary with a calendar: %v", err)
		}
	}
	write := func(name, text string) string {
		t.Helper()
		must(os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
		return filepath.Join(dir, name)
	}
	goTool := func(args ...string) string {
		t.Helper()
		cmd := exec.Command("go", args...)
		var stderr strings.Builder
		cmd.Dir, cmd.Env, cmd.Stderr = startDir, startEnv, &stderr
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%v: %v\n%s", cmd, err, &stderr)
		}
		return strings.TrimSpace(string(out))
	}
	original := filepath.Join(goTool("env", "GOROOT"), "src", "time", "time.go")
	if strings.HasPrefix(original, goTool("env", "GOMODCACHE")+"/") {
		t.Skipf("go build -overlay cannot replace %s, which is in the module cache: install this version of Go", original)
	}
	source, err := os.ReadFile(original)
	must(err)
	if strings.Count(string(source), readClock) != 1 {
		t.Skipf("%s does not contain %q exactly once: update readClock for this version of Go", original, readClock)
	}
	patched := strings.Replace(string(source), readClock, readClock+"; sec += calendarOffset.Load()", 1)
	files := map[string]string{original: write("time.go", patched)}
	files[filepath.Join(filepath.Dir(original), "calendar.go")] = write("calendar.go", calendarSource)
	overlay, err := json.Marshal(map[string]any{"Replace": files})
	must(err)
	binary := filepath.Join(dir, "troupe")
	goTool("build", "-buildvcs=false", "-overlay", write("overlay.json", string(overlay)), "-o", binary,
		"github.com/troupekeeper/troupe/cmd/troupe")

	file, err := os.OpenFile(write("offset", string(make([]byte, 8))), os.O_RDWR, 0)
	must(err)
	defer file.Close()
	// The mapping is never removed, because a client's goroutine may read it after the test has ended.
	shared, err := unix.Mmap(int(file.Fd()), 0, 8, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	must(err)
	c := &Calendar{Program: TroupeAt(binary), offset: (*atomic.Int64)(unsafe.Pointer(&shared[0]))}
	c.Program.env, c.Program.now = []string{"SERVERTEST_CALENDAR=" + file.Name()}, c.Now
	return c
}

// Binary returns the path of the binary, which runs only with Ensemble.Env.
func (c *Calendar) Binary() string { return c.Program.binary }

// Now returns the time that the processes see. It may be called on any goroutine.
func (c *Calendar) Now() time.Time {
	return time.Now().Round(0).Add(time.Duration(c.offset.Load()) * time.Second)
}

// Advance moves the clocks of all processes forward at the same instant, by whole seconds.
func (c *Calendar) Advance(d time.Duration) { c.offset.Add(int64(d / time.Second)) }
