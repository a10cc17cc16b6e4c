package replay

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/troupekeeper/troupe/messages/textfile"
)

const (
	formatName    = "troupe-recording"
	formatVersion = 1
	maxLineBytes  = 256 << 20
	// MaxFrameBytes is the size of the largest request or reply that is recorded.
	MaxFrameBytes = 64 << 20
)

type fileHeader struct {
	Format  string `json:"format"`
	Version int    `json:"version"`
	Started string `json:"started"`
}

// WriteHeader writes the first line of a recording. Each further line is an Entry in JSON.
func WriteHeader(w io.Writer, started time.Time) error {
	return json.NewEncoder(w).Encode(fileHeader{Format: formatName, Version: formatVersion, Started: started.UTC().Format(time.RFC3339)})
}

// Read calls visit for each entry, and stops at the first error. It ignores an incomplete last line, which a killed recorder may leave.
func Read(r io.Reader, visit func(*Entry) error) error {
	lines := bufio.NewScanner(textfile.NewReader(r))
	lines.Buffer(make([]byte, 64<<10), maxLineBytes)
	lines.Split(func(data []byte, _ bool) (int, []byte, error) {
		if end := bytes.IndexByte(data, '\n'); end >= 0 {
			return end + 1, data[:end], nil
		}
		return 0, nil, nil
	})
	var h fileHeader
	if !lines.Scan() {
		return cmp.Or(lines.Err(), errors.New("the file is not a recording, or is truncated within its first line"))
	}
	if json.Unmarshal(lines.Bytes(), &h) != nil || h.Format != formatName {
		return errors.New("the file is not a recording; create one with `troupe bench record`")
	}
	if h.Version != formatVersion {
		return fmt.Errorf("it has format version %d, but this release reads only version %d; use the release that recorded it",
			h.Version, formatVersion)
	}
	for line := 2; lines.Scan(); line++ {
		if len(bytes.TrimSpace(lines.Bytes())) == 0 {
			continue
		}
		e := new(Entry)
		err := json.Unmarshal(lines.Bytes(), e)
		if err == nil {
			err = e.validate()
		}
		if err != nil {
			return fmt.Errorf("line %d is damaged: %w; remove that line to replay the others", line, err)
		}
		if e.Type == "" && bytes.Contains(lines.Bytes(), []byte(formatName)) {
			return fmt.Errorf("line %d starts another recording, whose times overlap with the first; replay each recording separately", line)
		}
		if err := visit(e); err != nil {
			return err
		}
	}
	return lines.Err()
}

func (o *Op) validate() error {
	if o.Size < 0 || o.Size > MaxFrameBytes || o.Stat != nil && (o.Stat.Size < 0 || o.Stat.Size > MaxFrameBytes) {
		return fmt.Errorf("a data size is not between 0 and %d", MaxFrameBytes)
	}
	for i := range o.Ops {
		if err := o.Ops[i].validate(); err != nil {
			return err
		}
	}
	return nil
}
