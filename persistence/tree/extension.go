package tree

import (
	"encoding/base64"
	"maps"
	"math"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/msgpack"
)

// extension is tree state that earlier releases do not support. Those releases reject unknown records and fields, but they accept and
// drop an ACL that no node uses. A snapshot therefore stores the extension as such an ACL, so the extension also reaches learners and
// backups. The record is omitted if there is nothing to store.
type extension struct {
	tombstones   tombstones
	sessionDelay int32 // see Tree.SessionDelay
}

const (
	extensionID     = math.MaxUint32
	extensionScheme = "troupe-extension-1"
)

// extensionRecord is the serialized form of an extension.
type extensionRecord struct {
	Since, Forked  messages.Zxid
	SessionDelay   int32
	Paths, Buckets []tombstoneRecord
}

// tombstoneRecord is a serialized tombstone. Its key is the hash of a path or the index of a bucket.
type tombstoneRecord struct {
	Key               uint64
	Version, Aversion int32
	Creates           int64
}

func (r *tombstoneRecord) counters() Counters {
	return Counters{Version: r.Version, Aversion: r.Aversion, Creates: r.Creates}
}

// IsExtension reports whether the record carries additional tree state instead of an ACL.
func (r *ACLRecord) IsExtension() bool { return r.ID == extensionID }

// cloneForSnapshot returns nil if there is nothing to store.
func (e *extension) cloneForSnapshot() *extension {
	if e.tombstones.empty() && e.tombstones.forked == 0 && e.sessionDelay == 0 {
		return nil
	}
	return &extension{tombstones: e.tombstones.clone(), sessionDelay: e.sessionDelay}
}

func (e *extension) aclRecord() *ACLRecord {
	s := &e.tombstones
	r := extensionRecord{Since: s.since, Forked: s.forked, SessionDelay: e.sessionDelay}
	for _, entries := range []map[uint64]Counters{s.exact, s.large} {
		for _, hash := range slices.Sorted(maps.Keys(entries)) {
			c := entries[hash]
			r.Paths = append(r.Paths, tombstoneRecord{hash, c.Version, c.Aversion, c.Creates})
		}
	}
	for i, c := range s.buckets {
		if c != (Counters{}) {
			r.Buckets = append(r.Buckets, tombstoneRecord{uint64(i), c.Version, c.Aversion, c.Creates})
		}
	}
	id := messages.Identity{Scheme: extensionScheme, ID: base64.StdEncoding.EncodeToString(msgpack.Append(nil, &r))}
	return &ACLRecord{ID: extensionID, List: []messages.ACL{{ID: id}}}
}

// readRecord loads the extension from an ACL record, and ignores entries with an unknown scheme.
func (e *extension) readRecord(acl *ACLRecord) error {
	for _, entry := range acl.List {
		if entry.ID.Scheme != extensionScheme {
			continue
		}
		var r extensionRecord
		data, err := base64.StdEncoding.DecodeString(entry.ID.ID)
		if err == nil {
			err = msgpack.Decode(data, &r)
		}
		if err != nil {
			return recordError("extension", err)
		}
		*e = extension{tombstones: tombstones{since: r.Since, forked: r.Forked}, sessionDelay: r.SessionDelay}
		for _, p := range r.Paths {
			e.tombstones.add(p.Key, p.counters())
		}
		for _, b := range r.Buckets {
			e.tombstones.addToBucket(b.Key, b.counters())
		}
	}
	return nil
}
