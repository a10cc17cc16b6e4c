package jute

import (
	"math"
	"reflect"
	"testing"
	"unicode/utf8"

	"github.com/troupekeeper/troupe/messages"
)

// readsBack checks that a record that decodes has the same value after it is encoded and decoded again.
func readsBack[R any](t *testing.T, record []byte, decode func(*Decoder) R, encode func(*R, []byte) []byte) {
	t.Helper()
	d := NewDecoder(record)
	r := decode(&d)
	if d.Err() != nil {
		return
	}
	d = NewDecoder(encode(&r, nil))
	if again := decode(&d); d.Err() != nil || !reflect.DeepEqual(again, r) {
		t.Fatalf("%+v is read back as %+v, %v", r, again, d.Err())
	}
}

// FuzzExtensionRecords reads the records that ZooKeeper does not have. The requests must read back, and the replies must not have more
// entries than bytes.
func FuzzExtensionRecords(f *testing.F) {
	f.Add((&PutRequest{Path: "/a", ACL: messages.WorldACL(messages.PermAll), Creates: math.MaxInt32 + 1}).Append(nil))
	f.Add((&WalkRequest{Path: "/a", Find: messages.Find{Name: "*"}, LongCreates: true}).Append(nil))
	f.Add(AppendBool(AppendBool((&WalkRequest{Path: "/a"}).Append(nil), false), true))
	f.Add((&CheckStatRequest{Path: "/a"}).Append(nil))
	f.Add(AppendWalkEnd(AppendBool(AppendString(AppendInt(nil, 1), "/a"), true), &WalkReply{Usage: &messages.UsageReport{}}))
	f.Add(AppendChildEntry(AppendInt(make([]byte, StatSize+12), 1), []byte("a"), false, 0, &messages.Stat{}))
	f.Add(AppendRejection(nil, messages.NewRejection("stage", "reason")))
	f.Fuzz(func(t *testing.T, record []byte) {
		readsBack(t, record, DecodePutRequest, (*PutRequest).Append)
		readsBack(t, record, func(d *Decoder) WalkRequest {
			q := DecodeWalkRequest(d)
			q.Single = q.Single && q.LongCreates // it is sent only with that field
			return q
		}, (*WalkRequest).Append)
		readsBack(t, record, DecodeChildrenPageRequest, (*ChildrenPageRequest).Append)
		readsBack(t, record, func(d *Decoder) Guard { g, _ := DecodeGuard(d, GuardedVersion); return g }, (*Guard).Append)
		readsBack(t, record, func(d *Decoder) CheckStatRequest {
			return DecodeKeeperWrite(d, messages.OpCheckStat).(CheckStatRequest)
		},
			(*CheckStatRequest).Append)
		walk, page := NewDecoder(record), NewDecoder(record)
		if n := max(len(DecodeWalkReply(&walk).Nodes), len(DecodeChildrenPageReply(&page).Children)); n > len(record) {
			t.Fatalf("%d entries in %d bytes", n, len(record))
		}
		if r := DecodeRejection(record); r != nil && !utf8.ValidString(r.Reason) {
			t.Fatalf("the reason %q is not valid UTF-8", r.Reason)
		}
	})
}
