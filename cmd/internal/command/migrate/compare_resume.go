package migrate

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"reflect"
	"time"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/limited"
	"github.com/troupekeeper/troupe/server/tool/userfile"
)

const (
	// checkpointInterval is the minimum time between writes of the --resume file. Periodic writes preserve progress if the process is
	// killed.
	checkpointInterval = 5 * time.Second
	// checkpointFactor lengthens the interval for large files. The interval is at least checkpointFactor * (duration of the last write).
	checkpointFactor = 50
)

// resumeFile is the content of the --resume file.
type resumeFile struct {
	Comparison int `json:"troupeComparison"` // format version; always 1
	comparisonID
	Position *Position `json:"position"`
}

// comparisonID identifies the comparison that a resume file belongs to.
type comparisonID struct {
	A      string   `json:"a"`
	B      string   `json:"b"`
	Path   string   `json:"path"`
	Only   []string `json:"only,omitempty"`
	Ignore []string `json:"ignore,omitempty"`
}

func (c *compareRun) id() comparisonID {
	return comparisonID{c.names[0], c.names[1], c.path, c.only, c.ignore}
}

// loadCheckpoint returns the position saved by an earlier invocation, or nil if there is none.
func (c *compareRun) loadCheckpoint() (*Position, error) {
	if c.resume == "" {
		return nil, nil
	}
	if c.resume == "-" || userfile.IsStream(c.resume) {
		return nil, fmt.Errorf("--resume: %s is not a regular file: the file is rewritten as the comparison proceeds", c.resume)
	}
	const maxBytes = 256 << 20
	text, err := limited.ReadFile(c.resume, maxBytes)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("--resume: %w", err)
	}
	var file resumeFile
	if err := json.Unmarshal(text, &file); err != nil || file.Comparison != 1 || file.Position == nil {
		return nil, fmt.Errorf("--resume: %s was not written by troupe compare: specify another file", c.resume)
	}
	if !reflect.DeepEqual(file.comparisonID, c.id()) {
		of := file.comparisonID
		return nil, fmt.Errorf("--resume: %s belongs to another comparison: %s with %s, path %s, only %q, ignore %q. Repeat that comparison, "+
			"or specify another file", c.resume, of.A, of.B, of.Path, of.Only, of.Ignore)
	}
	return file.Position, nil
}

// saveCheckpoint writes the current position to the --resume file, if one was specified.
func (c *compareRun) saveCheckpoint() error {
	if c.resume == "" {
		return nil
	}
	begun := time.Now()
	defer func() { c.nextCheckpoint = time.Now().Add(max(checkpointInterval, checkpointFactor*time.Since(begun))) }()
	var text bytes.Buffer
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	if err := e.Encode(resumeFile{1, c.id(), c.comparison.Position()}); err != nil {
		return err
	}
	return disk.WriteFileAtomic(disk.OSFS{}, c.resume, text.Bytes())
}

// removeCheckpoint removes the --resume file of a finished comparison.
func (c *compareRun) removeCheckpoint() error {
	if c.resume == "" {
		return nil
	}
	return os.Remove(c.resume)
}

// resumeHint returns a message suffix that explains how to resume an unfinished comparison.
func (c *compareRun) resumeHint(saveErr error) string {
	switch {
	case saveErr != nil:
		return fmt.Sprintf("; failed to save progress: %v", saveErr)
	case c.resume != "":
		return "; run the same command to resume"
	}
	return "; use --resume FILE to make a comparison resumable"
}
