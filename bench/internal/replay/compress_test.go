//go:build full && unix

package replay

import (
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/server/tool/userfile"
)

func TestCompressedRecordingIsReadableWhileItGrowsAndAfterAnyCut(t *testing.T) {
	in, out, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	p := must(NewCompressedProxy(nil, out))
	_, stop := serve(t, p)
	p.journal.add(&Entry{Type: Request})
	var file bytes.Buffer
	err = Read(must(gzip.NewReader(io.TeeReader(in, &file))), func(e *Entry) error {
		if e.Type != Request {
			return nil
		}
		stop()
		return out.Close()
	})
	if err != nil {
		t.Fatal(err)
	}
	read := func(data []byte) (count int, truncated bool, err error) {
		source := userfile.Source{Name: "-", Stdin: bytes.NewReader(data), Truncated: func() { truncated = true }}
		input, err := source.Open(t.Context(), userfile.JSON)
		if err == nil {
			defer input.Close()
			err = Read(input.Reader(t.Context()), func(*Entry) error { count++; return nil })
		}
		return count, truncated, err
	}
	var counts []int
	for size := range file.Len() + 1 {
		count, truncated, err := read(file.Bytes()[:size])
		if err != nil && counts == nil { // the header is incomplete
			continue
		}
		if counts = append(counts, count); err != nil || truncated != (size < file.Len()) {
			t.Fatalf("%d of %d bytes: truncated %v, %v", size, file.Len(), truncated, err)
		}
	}
	if got := slices.Compact(counts); !slices.Equal(got, []int{0, 1, 2}) {
		t.Errorf("the prefixes have %v entries", got)
	}
	file.Bytes()[file.Len()-6]++
	if _, _, err := read(file.Bytes()); err == nil {
		t.Error("a wrong checksum is accepted")
	}
}
