package subtree

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/messages/textfile"
)

// File is an export, either as Export wrote it or edited by hand. Blank lines, other line endings and reordered lines are accepted.
type File struct {
	Source string // the path that was exported
	Count  int64  // number of nodes in the file
	Says   int64  // number of nodes according to the last line
	Denied int64  // number of nodes that the export could not read; their descendants are missing too

	name  string
	open  func() (io.ReadCloser, error)
	seed  maphash.Seed
	sum   uint64  // hash of the text that was validated; 0 before the first complete read
	nodes []*Node // the nodes, parents first, if the lines are out of order; otherwise nil

	users map[string]messages.Perm // the permissions of each login in all ACLs together
}

// FileError reports an invalid line or file.
type FileError struct {
	File string
	Line int // starts at 1; 0 if the error concerns the whole file
	Err  error
}

// Error implements error.
func (e *FileError) Error() string {
	if e.Line == 0 {
		return fmt.Sprintf("%s: %v", e.File, e.Err)
	}
	return fmt.Sprintf("%s:%d: %v", e.File, e.Line, e.Err)
}

// Unwrap returns the underlying error.
func (e *FileError) Unwrap() error { return e.Err }

// Errors for an incomplete file.
var (
	ErrCutShort = errors.New("the file is truncated: an export must end with a line that gives the number of nodes")
	ErrCount    = errors.New("the node count in the last line does not match the file")
	ErrPart     = errors.New("some nodes could not be read during the export")
)

var errReread = errors.New("the contents changed while the export was being read: use a regular file that is not being written")

// maxLineBytes exceeds the length of any line whose data a server would accept.
const maxLineBytes = 128 << 20

// OpenFile reads a whole export and validates it. The open function must return a reader positioned at the start of the text; it is
// called again each time the File is read. A later read fails at its end if the text differs from the validated one, as it does for a
// pipe. The name appears in errors.
func OpenFile(ctx context.Context, name string, open func() (io.ReadCloser, error)) (*File, error) {
	f := &File{name: name, open: open, seed: maphash.MakeSeed(), users: map[string]messages.Perm{}}
	return f, f.check(ctx)
}

func (f *File) check(ctx context.Context) error {
	// Hashes of the paths take less memory than the paths.
	seed := f.seed
	lines := map[uint64]int{}
	early := map[string]int{} // parents not seen yet, with the line that first needed each
	headed, ended := false, false
	err := f.lines(ctx, func(number int, l *anyLine) error {
		switch {
		case l.Format != "":
			if l.Format != format {
				return fmt.Errorf("format: unsupported format %q; this release reads %q", l.Format, format)
			}
			headed, f.Source = true, l.Source
			return nil
		case l.endLine.Nodes != nil:
			ended, f.Says, f.Denied = true, *l.endLine.Nodes, l.Denied
			return nil
		case l.Path == nil:
			return errors.New("path: the field is missing")
		}
		n, err := l.node()
		if err != nil {
			return err
		}
		if n.Path != "" {
			parent := parentOf(n.Path)
			if _, ok := lines[maphash.String(seed, parent)]; !ok && early[parent] == 0 {
				early[parent] = number
			}
		}
		key := maphash.String(seed, n.Path)
		if first, ok := lines[key]; ok {
			return fmt.Errorf("path: duplicate of the node in line %d: %s", first, *l.Path)
		}
		lines[key] = number
		f.Count++
		for _, entry := range n.ACL {
			if isLogin(entry) {
				f.users[entry.ID.ID] |= entry.Perms
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	first, missing := 0, ""
	for parent, line := range early {
		if _, ok := lines[maphash.String(seed, parent)]; !ok && (first == 0 || line < first) {
			first, missing = line, parent
		}
	}
	switch {
	case !headed:
		return f.fail(0, fmt.Errorf(`not an export: the first line must be {"format":%q}`, format))
	case !ended:
		return f.fail(0, fmt.Errorf(`%w. If no node is missing, add the line {"nodes":%d}`, ErrCutShort, f.Count))
	case first != 0 && missing == "", f.Count == 0:
		return f.fail(first, fmt.Errorf(`path: the exported node itself is missing: add a line {"path":%q}`, topPath))
	case first != 0:
		return f.fail(first, fmt.Errorf(`path: the parent node is missing: add a line {"path":%q}`, missing))
	case len(early) > 0:
		return f.sort(ctx)
	}
	return nil
}

// sort loads all nodes and orders parents before their children.
func (f *File) sort(ctx context.Context) error {
	var nodes []*Node
	err := f.Nodes(ctx, func(n *Node) error {
		nodes = append(nodes, n)
		return nil
	})
	slices.SortFunc(nodes, func(a, b *Node) int { return strings.Compare(a.Path, b.Path) })
	f.nodes = nodes
	return err
}

// Whole checks that the export was able to read all nodes and that the file has as many nodes as its last line specifies. The check
// fails if lines were added or removed by hand.
func (f *File) Whole() error {
	if f.Denied > 0 {
		return f.fail(0, fmt.Errorf("%w: it lacks %s, with descendants", ErrPart, text.Plural(f.Denied, "node")))
	}
	if f.Says == f.Count {
		return nil
	}
	return f.fail(0, fmt.Errorf(`%w: it specifies %d, but there are %d. If these are all, change it to {"nodes":%d}`,
		ErrCount, f.Says, f.Count, f.Count))
}

func (f *File) fail(line int, err error) error { return &FileError{f.name, line, err} }

// Nodes implements Source.
func (f *File) Nodes(ctx context.Context, visit func(*Node) error) error {
	for _, n := range f.nodes {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := visit(n); err != nil {
			return err
		}
	}
	if f.nodes != nil {
		return nil
	}
	var failed error // error from the visit callback, which is not about a line of the file
	err := f.lines(ctx, func(_ int, l *anyLine) error {
		if l.Path == nil {
			return nil
		}
		n, err := l.node()
		if err == nil {
			failed = visit(n)
			err = failed
		}
		return err
	})
	if failed != nil {
		return failed
	}
	return err
}

// lines parses the file line by line. Errors after opening the file are returned as *FileError.
func (f *File) lines(ctx context.Context, visit func(number int, l *anyLine) error) error {
	in, err := f.open()
	if err != nil {
		return err
	}
	defer in.Close()
	var hash maphash.Hash
	hash.SetSeed(f.seed)
	s := bufio.NewScanner(textfile.NewReader(io.TeeReader(in, &hash))) // some editors write UTF-16 or a byte order mark
	s.Buffer(make([]byte, 0, 1<<16), maxLineBytes)
	number := 0
	for s.Scan() {
		number++
		if err := ctx.Err(); err != nil {
			return err
		}
		text := bytes.TrimSpace(s.Bytes())
		if len(text) == 0 {
			continue
		}
		l, err := parseLine(text)
		if err == nil {
			err = visit(number, l)
		}
		if err != nil {
			return f.fail(number, err)
		}
	}
	if errors.Is(s.Err(), bufio.ErrTooLong) {
		return f.fail(number+1, fmt.Errorf("the line is longer than %d bytes, which no server accepts", maxLineBytes))
	}
	if s.Err() != nil {
		return f.fail(number+1, s.Err())
	}
	if f.sum == 0 {
		f.sum = hash.Sum64()
	} else if f.sum != hash.Sum64() {
		return f.fail(0, errReread)
	}
	return nil
}
