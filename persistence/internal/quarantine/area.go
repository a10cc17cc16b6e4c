package quarantine

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/persistence/disk"
)

const (
	// Prefix starts the name of every quarantined file.
	Prefix = "kept."
	// Truncated follows the number in the name of a file with records that a leader's history has replaced.
	Truncated = "truncated."
	// The limits. The newest repair and the newest other number always stay, and their bytes do not count.
	maxNumbers = 16
	maxBytes   = 1 << 30
)

// Area holds the quarantined files of one server.
type Area struct {
	FS   disk.FS
	Dirs []string // the first is dataDir, which the server needs no permission to list
}

// numberOf returns the number in the name of a quarantined file. The result ok is false for every other name.
func numberOf(name string) (number int, ok bool) {
	rest, kept := strings.CutPrefix(name, Prefix)
	digits, _, _ := strings.Cut(rest, ".")
	number, err := strconv.Atoi(digits)
	return number, kept && err == nil
}

// NextPrefix returns the prefix for the names of the files that the next repair keeps.
func (a Area) NextPrefix() (string, error) {
	last := 0
	for _, dir := range a.Dirs {
		names, err := a.FS.ReadDir(dir)
		if err != nil && dir != a.Dirs[0] && !errors.Is(err, fs.ErrNotExist) {
			return "", fmt.Errorf("list data directory %s: %w", dir, err)
		}
		for _, name := range names {
			if number, ok := numberOf(name); ok {
				last = max(last, number)
			}
		}
	}
	return fmt.Sprintf("%s%06d.", Prefix, last+1), nil
}

// List returns the files in the order of their value: the newest repair's files, and then the others, newest first. A directory
// that was moved aside is not included, because the server never removes one.
func (a Area) List() (files []File) {
	repair := 0
	for _, dir := range a.Dirs {
		names, _ := a.FS.ReadDir(dir)
		for _, name := range names {
			number, ok := numberOf(name)
			if !ok || strings.HasSuffix(name, disk.TempSuffix) {
				continue
			}
			if info, err := a.FS.Stat(path.Join(dir, name)); err == nil && !info.IsDir {
				files = append(files, File{path.Join(dir, name), info.Size, number})
			}
			if !strings.Contains(name, Truncated) {
				repair = max(repair, number)
			}
		}
	}
	for i := range files {
		if files[i].number == repair {
			files[i].number = math.MaxInt
		}
	}
	slices.SortStableFunc(files, func(x, y File) int { return cmp.Compare(y.number, x.number) })
	return files
}

// File is a quarantined file.
type File struct {
	Path   string
	Size   int64
	number int
}

// Move durably moves files aside in the given order under one new number, and returns a shell pattern for them. It skips missing files.
func (a Area) Move(infix string, files ...string) (pattern string, err error) {
	prefix, err := a.NextPrefix()
	if err != nil {
		return "", err
	}
	var patterns []string
	for _, name := range files {
		if _, err := a.FS.Stat(name); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err := disk.Publish(a.FS, name, path.Join(path.Dir(name), prefix+infix+path.Base(name))); err != nil {
			return "", fmt.Errorf("move a file aside: %w", err)
		}
		patterns = append(patterns, path.Join(path.Dir(name), prefix+"*"))
	}
	return strings.Join(slices.Compact(patterns), " "), nil
}

// Limit divides the result of List into the files within the limits and those beyond them.
func Limit(files []File) (staying, excess []File) {
	numbers, bytes := 0, int64(0)
	for i, f := range files {
		if i == 0 || f.number != files[i-1].number {
			numbers++
		}
		if numbers > 2 {
			if numbers > maxNumbers || bytes+f.Size > maxBytes {
				excess = append(excess, f)
				continue
			}
			bytes += f.Size
		}
		staying = append(staying, f)
	}
	return staying, excess
}
