package jute_test

import (
	"bytes"
	"encoding/hex"
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func spacedHex(t testing.TB, text string) []byte {
	t.Helper()
	b, err := hex.DecodeString(strings.ReplaceAll(text, " ", ""))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// keeperReads has one record of each layout, for the path /a.
var keeperReads = []struct {
	op     messages.OpCode
	bytes  string
	record any
}{
	{messages.OpExists, "00000002 2f61 00", jute.PathWatch{Path: []byte("/a")}},
	{messages.OpGetChildren2, "00000002 2f61 01", jute.PathWatch{Path: []byte("/a"), Watch: true}},
	{messages.OpFilteredList, "00000002 2f61 01 02", jute.ListRequest{Path: []byte("/a"), Watch: true, Filter: jute.ListEphemeral}},
	{messages.OpFilteredListWithStats, "00000002 2f61 00 00 00 01", jute.ListRequest{Path: []byte("/a"), WithData: true}},
	{messages.OpListRecursive, "00000002 2f61 ffffffff", jute.ListRequest{Path: []byte("/a"), Limit: 1<<32 - 1}},
	{
		messages.OpListWithOptions, "00000001 00000002 2f61 00 01 01 00 01 00000007 01",
		jute.ListRequest{Version: 1, Path: []byte("/a"), Filter: jute.ListPersistent, WithStat: true, Recursive: true, Limit: 7, Shuffle: true},
	},
	{
		messages.OpListWithOptions, "00000002 00000002 2f61 01 00 00 01 00 00000007 00 00000001 62",
		jute.ListRequest{Version: 2, Path: []byte("/a"), Watch: true, WithData: true, Limit: 7, StartAfter: "b"},
	},
}

func multiReadOf(op messages.OpCode, record []byte) []byte {
	return jute.AppendMultiEnd(append(jute.AppendMultiHeader(nil, jute.MultiHeader{Op: op, Err: -1}), record...))
}

func TestKeeperReadRecords(t *testing.T) {
	for _, c := range keeperReads {
		body, want := multiReadOf(c.op, spacedHex(t, c.bytes)), []jute.MultiOp{{Op: c.op, Record: c.record}}
		d := jute.NewDecoder(body)
		if got := jute.DecodeKeeperMultiRead(&d); d.Err() != nil || len(d.Rest()) > 0 || !reflect.DeepEqual(got, want) {
			t.Errorf("%v: decoded %+v, %v; want %+v", c.op, got, d.Err(), want)
		}
		if got := jute.AppendMulti(nil, want); !bytes.Equal(got, body) {
			t.Errorf("%v: encoded %x, want %x", c.op, got, body)
		}
		d = jute.NewDecoder(body)
		if jute.DecodeMulti(&d, true); d.Err() == nil {
			t.Errorf("%v is accepted in ZooKeeper's multiRead", c.op)
		}
		for n := range body {
			d = jute.NewDecoder(body[:n])
			if jute.DecodeKeeperMultiRead(&d); !errors.Is(d.Err(), jute.ErrMalformed) || errors.Is(d.Err(), jute.ErrListVersion) {
				t.Errorf("%v cut to %d bytes: %v", c.op, n, d.Err())
			}
		}
	}
}

func TestKeeperMultiReadRefusesWritesAndUnknownVersions(t *testing.T) {
	d := jute.NewDecoder(multiReadOf(messages.OpCheckNotExists, spacedHex(t, "00000002 2f61 ffffffff")))
	if jute.DecodeKeeperMultiRead(&d); !errors.Is(d.Err(), jute.ErrMalformed) {
		t.Errorf("a write: %v", d.Err())
	}
	d = jute.NewDecoder(multiReadOf(messages.OpListWithOptions, spacedHex(t, "00000003")))
	if jute.DecodeKeeperMultiRead(&d); !errors.Is(d.Err(), jute.ErrListVersion) {
		t.Errorf("version 3: %v", d.Err())
	}
}

func FuzzKeeperReads(f *testing.F) {
	for _, c := range keeperReads {
		f.Add(multiReadOf(c.op, spacedHex(f, c.bytes)))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		d := jute.NewDecoder(body)
		jute.DecodeKeeperReadResults(&d)
		d = jute.NewDecoder(body)
		ops := jute.DecodeKeeperMultiRead(&d)
		if d.Err() != nil {
			return
		}
		d = jute.NewDecoder(jute.AppendMulti(nil, ops))
		if again := jute.DecodeKeeperMultiRead(&d); d.Err() != nil || !reflect.DeepEqual(again, ops) {
			t.Fatalf("%+v became %+v, %v", ops, again, d.Err())
		}
	})
}
