package txnlog

import (
	"fmt"
	"io"
	"sync"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// Extent is the length of the newest segment that is known to consist of records. A Log updates it, and other goroutines may use it for
// verification. The zero value and nil mean that the length is unknown.
type Extent struct {
	mu    sync.Mutex
	first uint64
	bytes int64
}

func (e *Extent) set(first uint64, bytes int64) {
	if e == nil {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.first, e.bytes = first, bytes
}

// of returns the known length of a segment, or 0.
func (e *Extent) of(seg Segment) int64 {
	if e == nil {
		return 0
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.first != seg.First {
		return 0
	}
	return e.bytes
}

// Verifier checks one segment in steps, while the log may be written.
type Verifier struct {
	s       *segmentScanner
	chain   uint64 // the last zxid according to the next segment; 0 if unknown
	intact  int64  // the offset after the last valid record
	growing bool   // the segment may end with an unfinished batch
}

// OpenVerifier prepares to verify the first of the segments. The rest of the list must be the later segments of the log.
func OpenVerifier(fsys disk.FS, segments []Segment, databaseID uint64, written *Extent) (*Verifier, error) {
	length := written.of(segments[0])
	s, err := openSegment(fsys, segments[0], databaseID)
	if err != nil {
		return nil, err
	}
	v := &Verifier{s: s}
	switch {
	case len(segments) > 1:
		_, v.chain, _ = ReadLinks(fsys, segments[1]) // an error belongs to the next segment
	case length == 0:
		v.growing = true
	default:
		s.size = length // a shorter file then ends in a truncated record
	}
	return v, nil
}

// OpenCopyVerifier prepares to verify an archived copy of a segment, which must end with a complete record.
func OpenCopyVerifier(fsys disk.FS, seg Segment, databaseID uint64) (*Verifier, error) {
	s, err := openSegment(fsys, seg, databaseID)
	if err != nil {
		return nil, err
	}
	return &Verifier{s: s}, nil
}

// Intact returns the length of the start of the segment that has been verified, or 0 if that has no transaction.
func (v *Verifier) Intact() int64 {
	if v.s.count == 0 {
		return 0
	}
	return v.intact
}

// Step verifies about maxBytes and returns the exact number. It returns io.EOF at the end of an intact segment.
func (v *Verifier) Step(maxBytes int64) (int64, error) {
	s, from := v.s, v.s.off
	for s.off-from < maxBytes {
		isFirst, prev := s.count == 0, s.last
		r, ok, what, err := s.next()
		if err == nil && !ok {
			err = v.end(what)
		}
		if err != nil {
			return s.off - from, err
		}
		if what := checkOrder(r, prev, s.head.first, isFirst); what != "" {
			return s.off - from, s.orderDamage(r, prev, what)
		}
		v.intact = s.off
	}
	return s.off - from, nil
}

// end classifies the offset at which the records end. Zeros may follow only if the next segment confirms that no record is missing.
func (v *Verifier) end(what string) error {
	s := v.s
	if what != "" && !v.growing {
		end, err := s.dataEnd(s.off)
		if err != nil {
			return err
		}
		if end > s.off || v.chain == 0 {
			return s.recordDamage(what, tail{}, true)
		}
	}
	if err := s.endsAt(v.chain); err != nil {
		return err
	}
	return io.EOF
}

// endsAt returns an error if the records that were read end before chain, the last zxid according to the next segment.
func (s *segmentScanner) endsAt(chain uint64) error {
	if s.last >= chain {
		return nil
	}
	what := fmt.Sprintf("the records end at zxid %s, but the next segment follows %s", messages.Zxid(s.last), messages.Zxid(chain))
	return s.recordDamage(what, tail{}, false)
}

// Close releases the file.
func (v *Verifier) Close() error { return v.s.file.Close() }
