package backup

import (
	"bytes"
	"testing"
)

// FuzzHead checks that a header that is accepted reads back. The input is also decoded as a record, which bypasses the checksums.
func FuzzHead(f *testing.F) {
	for _, info := range []Info{{Zxid: 5, Release: "0.1.0", Nodes: 3}, {Ensemble: 7, Timeline: Timeline{Start: 1}, Incomplete: true}} {
		f.Add(AppendHead(nil, info))
		f.Add(AppendHead(nil, info)[headerSize:])
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		info, _, err := ReadHead(bytes.NewReader(data), "input")
		if err != nil {
			if info, err = decodeInfo(data); err != nil || len(data) > maxRecord/2 {
				return
			}
		}
		head := AppendHead(nil, info)
		if again, size, err := ReadHead(bytes.NewReader(head), "output"); err != nil || again != info || size != int64(len(head)) {
			t.Fatalf("%+v is read back as %+v with %d of %d bytes, %v", info, again, size, len(head), err)
		}
	})
}
