package process

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// The permissions of access(2).
const (
	maySearch = 1 << iota
	mayWrite
	mayRead
)

// Readable returns an error unless this process can read a file.
func Readable(path string) error { return allowed(path, mayRead, "read") }

func allowed(path string, mode uint32, verb string) error {
	if err := checkAccess(path, mode); err != nil {
		return fmt.Errorf("the user with id %d cannot %s %s: %w", os.Getuid(), verb, path, err)
	}
	return nil
}

// Appendable returns an error unless this process can append to a file or create it.
func Appendable(path string) error {
	switch info, err := os.Stat(path); {
	case errors.Is(err, fs.ErrNotExist):
		return Directory(filepath.Dir(path), true)
	case err == nil && info.IsDir():
		return fmt.Errorf("%s is a directory", path)
	}
	return allowed(path, mayWrite, "write to")
}

// Directory returns an error unless this process can create files in a directory. Unless mustExist is true, it is enough that the
// process can create the directory.
func Directory(path string, mustExist bool) error {
	switch info, err := os.Stat(path); {
	case errors.Is(err, fs.ErrNotExist) && !mustExist && filepath.Dir(path) != path:
		return Directory(filepath.Dir(path), false)
	case err != nil:
		return err
	case !info.IsDir():
		return fmt.Errorf("%s is not a directory", path)
	}
	return allowed(path, mayWrite|maySearch, "create files in")
}

// DataDir is like Directory for dataDir or dataLogDir. It also checks the server's files there, which a start as another user may have
// left. Files that a running server deletes meanwhile are ignored.
func DataDir(path string, mustExist bool) error {
	own := filepath.Join(path, "troupe")
	entries, err := os.ReadDir(own)
	if errors.Is(err, fs.ErrNotExist) {
		return Directory(path, mustExist)
	}
	if err == nil {
		err = Directory(own, true)
	}
	for _, e := range entries {
		if err != nil {
			break
		}
		if err = Readable(filepath.Join(own, e.Name())); errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
	}
	return err
}
