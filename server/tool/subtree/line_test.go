package subtree

import (
	"reflect"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
)

const exportedLine = `{"path":"a/b","data":"x","acl":["world:anyone:cdrwa"],"ctime":"2026-01-02T03:04:05.678Z",` +
	`"mtime":"2026-01-02T03:04:05.679Z","cZxid":"0x7"}`

func TestAllocationsOfAnExportedLine(t *testing.T) {
	if actortest.RaceDetector {
		t.Skip("sync.Pool drops values under the race detector")
	}
	text := []byte(exportedLine)
	n := testing.AllocsPerRun(100, func() {
		if l, err := parseLine(text); err != nil || l.Ctime != 1767323045678 {
			t.Fatalf("got %+v, %v", l, err)
		}
	})
	if n > 10 {
		t.Errorf("a line takes %v allocations", n)
	}
}

// FuzzEditedLine checks that both parsers give a line the same meaning.
func FuzzEditedLine(f *testing.F) {
	for _, line := range []string{
		exportedLine, `null`, `{"ctime":null}`, `{"path":null,"acl":[null],"ttl":null}`, `{"acl":[]}`, `{"PATH":"a"}`, `{"ttl":1.0}`,
		`{"path":"a","path":"b"}`, `{"data":"\ud800"}`, `{"ttl":-0}`, `{"ttl":"1"}`, `{"nodes":1} {}`, `{"dataVersion":4294967296}`,
	} {
		f.Add([]byte(line))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		got, err := parseLine(text)
		want, wantErr := parseEditedLine(text)
		if !reflect.DeepEqual(got, want) || (err == nil) != (wantErr == nil) {
			t.Fatalf("got %+v, %v, want %+v, %v", got, err, want, wantErr)
		}
	})
}
