package main

import (
	"archive/zip"
	"context"
	"crypto/sha256"
	"debug/buildinfo"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

const (
	checksumFile = "SHA256SUMS"
	noticesName  = "THIRD-PARTY-NOTICES"
	noticesFile  = "cmd/internal/command/" + noticesName
	profileFile  = "cmd/troupe/release.pgo"
)

// release is the set of artifacts being built.
type release struct {
	out     string
	log     io.Writer // receives the path of each artifact
	temp    string    // holds the binaries and the other inputs of the packages
	version string
	modTime time.Time         // the modification time of all archived files
	sums    map[string][]byte // the SHA-256 of each artifact written so far, by name
	images  []v1.Image        // one for each Linux platform written so far
}

func (r *release) writeAll(ctx context.Context, platforms []platform) error {
	// Compilation comes first: Go would mark later binaries as modified if the output directory appeared in the working tree.
	for _, p := range platforms {
		if _, err := r.binary(ctx, p); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(r.out, 0o755); err != nil {
		return err
	}
	r.sums = map[string][]byte{}
	for _, p := range platforms {
		if err := r.writePlatform(ctx, p); err != nil {
			return fmt.Errorf("%s: %w", p, err)
		}
	}
	if len(r.images) > 1 {
		if err := r.write(ctx, fmt.Sprintf("troupe-%s-image.tar", r.version), 0o644, r.multiArchImage); err != nil {
			return err
		}
	}
	return r.write(ctx, checksumFile, 0o644, r.checksums)
}

func (r *release) binaryPath(p platform) string {
	return filepath.Join(r.temp, "troupe-"+p.os+"-"+p.arch+".exe") // Windows runs a file only if it has the extension
}

// binary returns the path of the static binary for a platform, and compiles it on the first call.
func (r *release) binary(ctx context.Context, p platform) (string, error) {
	path := r.binaryPath(p)
	if _, err := os.Stat(path); err == nil {
		return path, nil
	}
	fmt.Fprintln(os.Stderr, "compiling for", p)
	cmd := exec.CommandContext(ctx, "go", "build", "-trimpath", "-pgo="+profileFile, "-ldflags=-s -w", "-o", path, "./cmd/troupe")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS="+p.os, "GOARCH="+p.arch)
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("compile for %s: %w", p, err)
	}
	info, err := buildinfo.ReadFile(path)
	if err != nil {
		return "", err
	}
	return path, checkNotices(info.Deps)
}

// checkNotices fails if the license notices lack one of the modules that a binary links.
func checkNotices(modules []*debug.Module) error {
	notices, err := os.ReadFile(noticesFile)
	if err != nil {
		return err
	}
	for _, m := range modules {
		if !strings.Contains(string(notices), "\n"+m.Path+"@"+m.Version+"/") {
			return fmt.Errorf("%s lacks the linked module %s@%s: run make notices", noticesFile, m.Path, m.Version)
		}
	}
	return nil
}

// output returns the standard output of a troupe command, which runs on the host platform without the caller's environment.
func (r *release) output(ctx context.Context, arguments ...string) ([]byte, error) {
	path, err := r.binary(ctx, platform{runtime.GOOS, runtime.GOARCH})
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, path, arguments...)
	cmd.Env, cmd.Stderr = []string{fmt.Sprint("SOURCE_DATE_EPOCH=", r.modTime.Unix())}, os.Stderr
	text, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("troupe %s: %w", strings.Join(arguments, " "), err)
	}
	return text, nil
}

func (r *release) writePlatform(ctx context.Context, p platform) error {
	binary, err := os.ReadFile(r.binaryPath(p))
	if err != nil {
		return err
	}
	name := fmt.Sprintf("troupe-%s-%s-%s", r.version, p.os, p.arch)
	if p.os == "windows" {
		return r.write(ctx, name+".zip", 0o644, func(w io.Writer) error { return r.windowsArchive(w, binary) })
	}
	if err := r.write(ctx, name, 0o755, func(w io.Writer) error { _, err := w.Write(binary); return err }); err != nil || p.os != "linux" {
		return err
	}
	if err := r.writePackages(ctx, p); err != nil {
		return err
	}
	image, err := r.image(ctx, p.arch, binary)
	if err != nil {
		return err
	}
	r.images = append(r.images, image)
	name = fmt.Sprintf("troupe-%s-image-%s.tar", r.version, p.arch)
	return r.write(ctx, name, 0o644, func(w io.Writer) error { return r.singleArchImage(w, image) })
}

func (r *release) windowsArchive(w io.Writer, binary []byte) error {
	license, err := os.ReadFile("LICENSE")
	if err != nil {
		return err
	}
	notices, err := os.ReadFile(noticesFile)
	if err != nil {
		return err
	}
	archive := zip.NewWriter(w)
	add := func(name string, mode fs.FileMode, content []byte) error {
		header := &zip.FileHeader{Name: name, Method: zip.Deflate, Modified: r.modTime}
		header.SetMode(mode)
		file, err := archive.CreateHeader(header)
		if err == nil {
			_, err = file.Write(content)
		}
		return err
	}
	return errors.Join(add("LICENSE", 0o644, license), add(noticesName, 0o644, notices), add("troupe.exe", 0o755, binary), archive.Close())
}

// write creates one artifact and prints its path. A failure leaves no incomplete file.
func (r *release) write(ctx context.Context, name string, mode fs.FileMode, content func(w io.Writer) error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	f, err := os.CreateTemp(r.out, "."+name)
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	sum, path := sha256.New(), filepath.Join(r.out, name)
	if err := errors.Join(content(io.MultiWriter(f, sum)), f.Chmod(mode), f.Close()); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	if err := os.Rename(f.Name(), path); err != nil {
		return err
	}
	r.sums[name] = sum.Sum(nil)
	fmt.Fprintln(r.log, path)
	return nil
}

// checksums lists all artifacts in the format of sha256sum -c.
func (r *release) checksums(w io.Writer) error {
	for _, name := range slices.Sorted(maps.Keys(r.sums)) {
		if _, err := fmt.Fprintf(w, "%x  %s\n", r.sums[name], name); err != nil {
			return err
		}
	}
	return nil
}
