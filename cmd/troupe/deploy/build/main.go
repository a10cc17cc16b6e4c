package main

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/server"
)

func main() {
	out := flag.String("out", "dist", "output directory")
	platforms := flag.String("platforms", "linux/amd64,linux/arm64,darwin/amd64,darwin/arm64", "comma-separated GOOS/GOARCH pairs")
	flag.Parse()
	r := &release{root: ".", out: *out, version: server.Version, made: commitTime()}
	if err := r.make(strings.Split(*platforms, ",")); err != nil {
		fmt.Fprintln(os.Stderr, "build:", err)
		os.Exit(1)
	}
}

// release is the set of artifacts being built.
type release struct {
	root    string // the repository root
	out     string
	version string
	made    time.Time // the modification time of all archived files
	files   []string  // the artifacts written so far, relative to out
}

// commitTime returns the time of the last commit, which makes the output reproducible. Without git it returns the current time.
func commitTime() time.Time {
	text, err := exec.Command("git", "log", "-1", "--format=%ct").Output()
	seconds, bad := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
	if err != nil || bad != nil {
		return time.Now()
	}
	return time.Unix(seconds, 0).UTC()
}

func (r *release) make(platforms []string) error {
	if _, err := os.Stat(filepath.Join(r.root, "cmd/troupe/deploy/troupe.service")); err != nil {
		return fmt.Errorf("run this command in the repository root: %w", err)
	}
	if err := os.MkdirAll(r.out, 0o755); err != nil {
		return err
	}
	for _, p := range platforms {
		system, arch, ok := strings.Cut(p, "/")
		if !ok {
			return fmt.Errorf("invalid platform %q: expected a form such as linux/amd64", p)
		}
		if err := r.platform(system, arch); err != nil {
			return fmt.Errorf("%s: %w", p, err)
		}
	}
	return r.checksums()
}

// platform builds the binary and the packages for one platform.
func (r *release) platform(system, arch string) error {
	name := fmt.Sprintf("troupe-%s-%s-%s", r.version, system, arch)
	program := filepath.Join(r.out, name)
	build := exec.Command("go", "build", "-trimpath", "-ldflags=-s -w", "-o", program, "./cmd/troupe")
	build.Dir = r.root
	if !filepath.IsAbs(program) {
		build.Args[5] = filepath.Join(mustAbs("."), program)
	}
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS="+system, "GOARCH="+arch)
	build.Stdout, build.Stderr = os.Stderr, os.Stderr
	if err := build.Run(); err != nil {
		return err
	}
	r.record(name)
	if system != "linux" {
		return nil
	}
	text, err := r.texts()
	if err != nil {
		return err
	}
	bytes, err := os.ReadFile(program)
	if err != nil {
		return err
	}
	deb := fmt.Sprintf("troupe_%s_%s.deb", r.version, arch)
	if err := r.write(deb, func(w io.Writer) error { return r.debian(w, arch, bytes, text) }); err != nil {
		return err
	}
	return r.write(fmt.Sprintf("troupe-%s-image-%s.tar", r.version, arch), func(w io.Writer) error { return r.image(w, arch, bytes) })
}

func mustAbs(path string) string {
	abs, err := filepath.Abs(path)
	if err != nil {
		panic(err)
	}
	return abs
}

// texts returns the binary's help text and completion scripts, keyed by the command-line arguments that print them. It obtains them by
// running a binary for the host platform.
func (r *release) texts() (map[string]string, error) {
	program := filepath.Join(mustAbs(r.out), fmt.Sprintf("troupe-%s-%s-%s", r.version, runtime.GOOS, runtime.GOARCH))
	args := []string{program}
	if _, err := os.Stat(program); err != nil {
		args = []string{"go", "run", "./cmd/troupe"}
	}
	text := map[string]string{}
	for _, arguments := range []string{"completion bash", "completion zsh", "completion fish", "help"} {
		cmd := exec.Command(args[0], append(args[1:len(args):len(args)], strings.Fields(arguments)...)...)
		cmd.Dir, cmd.Stderr = r.root, os.Stderr
		output, err := cmd.Output()
		if err != nil {
			return nil, fmt.Errorf("troupe %s: %w", arguments, err)
		}
		text[arguments] = string(output)
	}
	return text, nil
}

// write creates one artifact.
func (r *release) write(name string, content func(w io.Writer) error) error {
	f, err := os.Create(filepath.Join(r.out, name))
	if err != nil {
		return err
	}
	defer f.Close() // for the error paths; closing twice is harmless
	if err := content(f); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if err := f.Close(); err != nil {
		return err
	}
	r.record(name)
	return nil
}

func (r *release) record(name string) {
	fmt.Println(filepath.Join(r.out, name))
	r.files = append(r.files, name)
}

// checksums writes SHA256SUMS for all artifacts, in the format of sha256sum -c.
func (r *release) checksums() error {
	slices.Sort(r.files)
	var sums strings.Builder
	for _, name := range r.files {
		content, err := os.ReadFile(filepath.Join(r.out, name))
		if err != nil {
			return err
		}
		fmt.Fprintf(&sums, "%x  %s\n", sha256.Sum256(content), name)
	}
	return r.write("SHA256SUMS", func(w io.Writer) error { _, err := io.WriteString(w, sums.String()); return err })
}
