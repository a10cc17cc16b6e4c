package server

import (
	"os"
	"regexp"
	"runtime/debug"
	"strings"
	"sync"
	"time"
)

const (
	// Version is Troupe's own version.
	Version = "0.8.0"
	// CompatVersion is the version of ZooKeeper whose client protocol and commands this server speaks. It leads every
	// version text, because clients and monitoring decide by it what a server can do.
	CompatVersion = "3.9.4"
)

// buildTime is for builds that know neither a commit nor a true date of the file, such as reproducible images:
//
//	go build -ldflags "-X github.com/troupekeeper/troupe/server.buildTime=2026-01-02T03:04:05Z"
var buildTime string

// buildTimeFormat is the one of ZooKeeper's builds, which agents parse.
const buildTimeFormat = "2006-01-02 15:04 UTC"

// buildFacts is what is known of the sources that this program was built from.
type buildFacts struct {
	commit string    // the first twelve digits, with "-dirty" behind them when files were changed; "" if unknown
	time   time.Time // of the commit, else of the build; zero if unknown
	module string    // see BuildModule
}

var readBuild = sync.OnceValue(func() buildFacts {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = &debug.BuildInfo{}
	}
	return factsOf(info, buildTime, programTime)
})

// factsOf takes the date from the first source that has one: the commit, the linker, the program's file.
func factsOf(info *debug.BuildInfo, linked string, fileTime func() time.Time) buildFacts {
	b := commitFacts(info)
	if info.Main.Path != "" && info.Main.Path != troupeModule {
		b.module = strings.TrimSpace(info.Main.Path + " " + info.Main.Version)
	}
	if b.time.IsZero() {
		b.time, _ = time.Parse(time.RFC3339, linked)
	}
	if b.time.IsZero() {
		b.time = fileTime()
	}
	return b
}

// pseudoVersion is how the Go tool names a commit without a tag, as `go install …@main` does: time and commit are its end.
var pseudoVersion = regexp.MustCompile(`[.-](\d{14})-([0-9a-f]{12})(?:\+|$)`)

// commitFacts is what the Go tool has noted.
func commitFacts(info *debug.BuildInfo) (b buildFacts) {
	if m := pseudoVersion.FindStringSubmatch(info.Main.Version); m != nil {
		b.time, _ = time.Parse("20060102150405", m[1])
		b.commit = m[2]
	}
	dirty := false
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			b.commit = s.Value[:min(len(s.Value), 12)]
		case "vcs.time":
			b.time, _ = time.Parse(time.RFC3339, s.Value)
		case "vcs.modified":
			dirty = s.Value == "true"
		}
	}
	if dirty && b.commit != "" {
		b.commit += "-dirty"
	}
	return b
}

// programTime is when this program's file was written, zero if the system doesn't tell.
func programTime() time.Time {
	name, err := os.Executable()
	if err != nil {
		return time.Time{}
	}
	info, err := os.Stat(name)
	if err != nil { // an upgrade has replaced the file; Linux still knows the one that runs
		info, err = os.Stat("/proc/self/exe")
	}
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}

// Commit is the commit that this program was built from, "" if the build doesn't know it.
func Commit() string { return readBuild().commit }

const troupeModule = "github.com/troupekeeper/troupe"

// BuildModule returns the path and version of the main module of a custom build, such as "example.com/rules v1.2.0". It returns "" if
// the main module is Troupe itself or is unknown.
func BuildModule() string { return readBuild().module }

// VersionText is what the server says about its version: ZooKeeper's version first, as tools expect it, then ours, then the
// date. Agents take the date out of the text without a look whether it is there, so there always is one.
func VersionText() string { return versionText(readBuild()) }

func versionText(b buildFacts) string {
	var t strings.Builder
	t.WriteString(CompatVersion + "-troupe-" + Version)
	if b.commit != "" {
		t.WriteString("-" + b.commit)
	}
	if b.time.IsZero() {
		b.time = time.Unix(0, 0)
	}
	t.WriteString(", built on " + b.time.UTC().Format(buildTimeFormat))
	return t.String()
}
