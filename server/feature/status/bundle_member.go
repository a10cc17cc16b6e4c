package status

import (
	"archive/tar"
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"runtime"
	"runtime/pprof"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// profileTime is the duration of the CPU profile in a bundle.
const profileTime = 2 * time.Second

// writePart writes this server's files of a bundle as a tar stream. If a profile cannot be collected, the error message is written
// instead.
func (c *Collector) writePart(ctx context.Context, to io.Writer) error {
	t, now := tar.NewWriter(to), time.UnixMilli(c.env.Runtime.Clock.WallMs()).UTC()
	var failed error
	add := func(name, about string, text []byte) {
		if failed == nil {
			failed = writeFile(t, name, about, now, withoutStageSettings(access.SecretsOfAll(c.env.Stages), name, text))
		}
	}
	facts := c.Facts(ctx)
	add("status.json", "this server's own status", document(facts))
	add("version.txt", "the binary's version and information about the host", version(facts))
	add("settings.txt", "each setting with its value and source", c.settings())
	if c.env.Config.File != "" {
		add("zoo.cfg", "the configuration file as read at startup", []byte(c.env.Config.Text))
	}
	add("membership.txt", "the membership known to this server", []byte(facts.Membership+"\n"))
	if c.from.RecentLog != nil {
		add("log.txt", "the most recent log lines", withoutSecrets(c.from.RecentLog()))
	}
	add("metrics.txt", "all metrics, in Prometheus format", c.from.Metrics())
	var text bytes.Buffer
	if err := pprof.Lookup("goroutine").WriteTo(&text, 2); err == nil {
		add("goroutines.txt", "the stacks of all goroutines", text.Bytes())
	}
	add("heap.pprof", "heap profile: go tool pprof heap.pprof", profile(func(w io.Writer) error {
		return pprof.Lookup("heap").WriteTo(w, 0)
	}))
	add("cpu.pprof", "CPU profile: go tool pprof cpu.pprof", profile(func(w io.Writer) error {
		if err := pprof.StartCPUProfile(w); err != nil { // another profile is in progress
			return err
		}
		defer pprof.StopCPUProfile()
		enough := time.NewTimer(profileTime)
		defer enough.Stop()
		select {
		case <-enough.C:
		case <-ctx.Done():
		}
		return nil
	}))
	if failed != nil {
		return failed
	}
	return t.Close()
}

func profile(write func(io.Writer) error) []byte {
	var b bytes.Buffer
	if err := write(&b); err != nil {
		return []byte("profile unavailable: " + err.Error() + "\n")
	}
	return b.Bytes()
}

func version(f *Facts) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, "version     %s\ngo          %s %s/%s\nprocessors  %d, GOMAXPROCS %d\nhost        %s\npid         %d\n",
		f.Version, runtime.Version(), runtime.GOOS, runtime.GOARCH, runtime.NumCPU(), runtime.GOMAXPROCS(0), f.Host, os.Getpid())
	if f.Build != "" {
		fmt.Fprintf(&b, "build       %s\n", f.Build)
	}
	for _, s := range f.Stages {
		fmt.Fprintf(&b, "stage       %s\n", strings.TrimSpace(s.ID+" "+s.Version))
	}
	for _, file := range []string{"/proc/sys/kernel/osrelease", "/proc/loadavg", "/proc/meminfo"} {
		if text, err := os.ReadFile(file); err == nil { // these files exist only on Linux
			fmt.Fprintf(&b, "\n%s:\n%s", file, text)
		}
	}
	return b.Bytes()
}

func (c *Collector) settings() []byte {
	var b bytes.Buffer
	for _, s := range c.env.Config.Settings() {
		fmt.Fprintf(&b, "%s=%s    # %s\n", s.Key, s.Value, s.Source)
	}
	return b.Bytes()
}

// withoutSecrets masks anything that looks like a password in a log. The server logs no passwords, but custom stages might.
func withoutSecrets(log []byte) []byte {
	var b bytes.Buffer
	for line := range strings.Lines(string(log)) {
		if w, ok := parseWarning([]byte(line)); ok && w.own() {
			b.WriteString(line)
			continue
		}
		b.WriteString(config.HideSecrets(strings.TrimSuffix(line, "\n")) + "\n")
	}
	return b.Bytes()
}
