package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"path"
	"time"
)

// entry is a file or a directory in an archive. Its name has no leading slash, and a directory's name ends with a slash.
type entry struct {
	name    string
	mode    int64
	owner   int // uid and gid
	content []byte
}

// tarOf returns a tar archive of entries and their parent directories, with prefix prepended to each name.
func tarOf(prefix string, entries []entry, at time.Time) ([]byte, error) {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	added := map[string]bool{"./": true, "/": true}
	put := func(e entry) error {
		h := &tar.Header{
			Name: prefix + e.name, Mode: e.mode, Uid: e.owner, Gid: e.owner, Size: int64(len(e.content)), ModTime: at, Typeflag: tar.TypeReg,
			Format: tar.FormatGNU,
		}
		if e.owner == 0 {
			h.Uname, h.Gname = "root", "root"
		}
		if e.name == "" || e.name[len(e.name)-1] == '/' {
			h.Typeflag = tar.TypeDir
		}
		if err := w.WriteHeader(h); err != nil {
			return err
		}
		_, err := w.Write(e.content)
		return err
	}
	var addParents func(name string) error
	addParents = func(name string) error {
		dir := path.Dir(path.Clean(name)) + "/"
		if added[dir] {
			return nil
		}
		added[dir] = true
		if err := addParents(dir); err != nil {
			return err
		}
		return put(entry{name: dir, mode: 0o755})
	}
	if prefix != "" {
		if err := put(entry{mode: 0o755}); err != nil {
			return nil, err
		}
	}
	for _, e := range entries {
		if err := addParents(e.name); err != nil {
			return nil, err
		}
		added[e.name] = true
		if err := put(e); err != nil {
			return nil, err
		}
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}

// gzipped compresses content reproducibly.
func gzipped(content []byte) ([]byte, error) {
	var b bytes.Buffer
	w, err := gzip.NewWriterLevel(&b, gzip.BestCompression)
	if err != nil {
		return nil, err
	}
	if _, err := w.Write(content); err != nil {
		return nil, err
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}

// writeAr writes files as an ar archive.
func writeAr(w io.Writer, files []entry, at time.Time) error {
	if _, err := io.WriteString(w, "!<arch>\n"); err != nil {
		return err
	}
	for _, f := range files {
		const header = "%-16s%-12d%-6d%-6d%-8o%-10d`\n"
		const regular = 0o100000
		if _, err := fmt.Fprintf(w, header, f.name, at.Unix(), 0, 0, regular|f.mode, len(f.content)); err != nil {
			return err
		}
		content := f.content
		if len(content)%2 != 0 {
			content = append(content[:len(content):len(content)], '\n')
		}
		if _, err := w.Write(content); err != nil {
			return err
		}
	}
	return nil
}
