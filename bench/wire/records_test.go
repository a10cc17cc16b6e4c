package wire_test

import (
	"encoding/binary"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/wire"
)

func TestNodeChecks(t *testing.T) {
	keys := &keyspace.Keyspace{Root: "/bench", Count: 2, ValueBytes: 20}
	good := benchtest.NamesRecord("00000000", "00000001")
	binary.BigEndian.PutUint32(good[len(good)-wire.StatBytes+wire.StatChildrenOffset:], 2)
	change := func(b []byte, how func([]byte) []byte) []byte { return how(append([]byte(nil), b...)) }
	stats := wire.AppendMultiHeader(nil, wire.OpSet.Code(), false)
	stats = append(stats, benchtest.StatRecord(20)...)
	stats = wire.AppendMultiHeader(stats, -1, true)
	for name, c := range map[string]struct {
		err  error
		want string
	}{
		"list":          {wire.CheckChildren(good, keys, 0), ""},
		"list, cut":     {wire.CheckChildren(good[:20], keys, 0), "not a key"},
		"list, twice":   {wire.CheckChildren(benchtest.NamesRecord("00000001", "00000001"), keys, 0), "a duplicate"},
		"list, foreign": {wire.CheckChildren(benchtest.NamesRecord("00000000", "00000002"), keys, 0), "which is unexpected"},
		"list, short":   {wire.CheckChildren(benchtest.NamesRecord("00000000"), keys, 0), "expected 2 names"},
		"list, count":   {wire.CheckChildren(benchtest.NamesRecord("00000000", "00000001"), keys, 0), "stat reports 0 children"},
		"multi":         {wire.CheckMulti(stats, 1, 20), ""},
		"multi, cut":    {wire.CheckMulti(stats[:len(stats)-1], 1, 20), "bytes"},
		"multi, type":   {wire.CheckMulti(change(stats, func(b []byte) []byte { b[3] = 9; return b }), 1, 20), "type 9"},
		"multi, size":   {wire.CheckMulti(stats, 1, 21), "stat reports 20"},
		"multi, end":    {wire.CheckMulti(change(stats, func(b []byte) []byte { b[len(b)-5] = 0; return b }), 1, 20), "no terminator"},
	} {
		if (c.want == "") != (c.err == nil) || c.err != nil && !strings.Contains(c.err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, c.err, c.want)
		}
	}
	if n, err := wire.CheckNumbered(wire.AppendString(nil, "/a-0000000042"), "/a-"); n != 42 || err != nil {
		t.Errorf("number %d, %v", n, err)
	}
	for _, path := range []string{"/a-42", "/b-0000000042", "/a-00000000x2"} {
		if _, err := wire.CheckNumbered(wire.AppendString(nil, path), "/a-"); err == nil {
			t.Errorf("%s was accepted", path)
		}
	}
}
