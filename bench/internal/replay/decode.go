package replay

import (
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// DecodeRequest returns the parts of a request that a recording keeps. The result does not share memory with record.
func DecodeRequest(code messages.OpCode, record []byte) Op {
	d := jute.NewDecoder(record)
	op := describe(code, decodeRecord(code, &d))
	if d.Err() != nil {
		// In a malformed record, bytes that were decoded as a path may be data.
		return Op{Name: code.String()}
	}
	return op
}

func decodeRecord(code messages.OpCode, d *jute.Decoder) any {
	switch code.Base() {
	case messages.OpCreate:
		return jute.DecodeCreateRequest(d, code)
	case messages.OpDelete, messages.OpCheck:
		return jute.DecodePathVersion(d)
	case messages.OpSetData:
		return jute.DecodeSetDataRequest(d)
	case messages.OpSetACL:
		return jute.DecodeSetACLRequest(d)
	case messages.OpExists, messages.OpGetData, messages.OpGetChildren:
		return jute.DecodePathWatch(d)
	case messages.OpGetACL, messages.OpSync, messages.OpGetAllChildrenNumber:
		return jute.Path(jute.DecodePath(d))
	case messages.OpGetEphemerals:
		return jute.Path(jute.DecodePrefix(d))
	case messages.OpAddWatch, messages.OpCheckWatches, messages.OpRemoveWatches:
		return jute.DecodePathMode(d)
	case messages.OpSetWatches:
		return jute.DecodeSetWatches(d, code)
	case messages.OpMulti:
		return jute.DecodeMulti(d, false)
	case messages.OpMultiRead:
		return jute.DecodeKeeperMultiRead(d)
	}
	switch {
	case code.IsKeeper() && code.IsWrite():
		return jute.DecodeKeeperWrite(d, code)
	case code.IsKeeper():
		return jute.DecodeListRequest(d, code)
	}
	return nil
}

func describe(code messages.OpCode, record any) Op {
	op := Op{Name: code.String()}
	switch r := record.(type) {
	case jute.CreateRequest:
		op.Path, op.Size, op.ACL, op.Mode, op.TTLMS = r.Path, len(r.Data), withoutIdentities(r.ACL), r.Flags, r.TTL
	case jute.PathVersion:
		op.Path, op.Version = r.Path, r.Version
	case jute.SetDataRequest:
		op.Path, op.Size, op.Version = r.Path, len(r.Data), r.Version
	case jute.SetACLRequest:
		op.Path, op.ACL, op.Version = r.Path, withoutIdentities(r.ACL), r.Version
	case jute.PathWatch:
		op.Path, op.Watch = string(r.Path), r.Watch
	case jute.RemoveRecursiveRequest:
		op.Path = r.Path
	case jute.CheckStatRequest:
		op.Path, op.Version = r.Path, r.Version
	case jute.ListRequest:
		op.Path, op.Watch = string(r.Path), r.Watch
	case jute.Path:
		op.Path = string(r)
	case jute.PathMode:
		op.Path, op.Mode = r.Path, r.Mode
	case jute.SetWatches:
		op.Watches = &Watches{Data: r.Data, Exist: r.Exist, Child: r.Child, Persistent: r.Persistent, Recursive: r.PersistentRecursive}
	case []jute.MultiOp:
		for _, part := range r {
			op.Ops = append(op.Ops, describe(part.Op, part.Record))
		}
	}
	return op
}

func withoutIdentities(list []messages.ACL) []ACL {
	var kept []ACL
	for _, entry := range list {
		scheme := entry.ID.Scheme
		switch scheme {
		case "world", "auth", "digest", "ip", "sasl", "x509":
		default:
			scheme = "other" // a client that swaps the two fields sends its password as the scheme
		}
		kept = append(kept, ACL{Scheme: scheme, Perms: int32(entry.Perms)})
	}
	return kept
}

// DecodeReply fills in the result of the operation from a reply's error code and record.
func (o *Op) DecodeReply(result messages.ErrCode, record []byte) error {
	o.Code = result
	code, d := o.OpCode(), jute.NewDecoder(record)
	if code == messages.OpMultiRead && result == messages.ErrOK && o.decodeKeeperResults(record) {
		return nil
	}
	if code == messages.OpMulti && len(record) > 0 || code == messages.OpMultiRead && result == messages.ErrOK {
		return o.decodeResults(&d)
	}
	if result != messages.ErrOK {
		return nil //nolint:nilerr // the code is part of the recording, not a failure to decode
	}
	switch code.Base() {
	case messages.OpCreate:
		if o.Created = d.String(); code != messages.OpCreate {
			o.Stat = statOf(jute.DecodeStat(&d))
		}
	case messages.OpExists, messages.OpSetData, messages.OpSetACL:
		o.Stat = statOf(jute.DecodeStat(&d))
	case messages.OpGetData:
		data, _ := d.View()
		o.Stat = statOf(jute.DecodeStat(&d))
		o.Stat.Size = int32(len(data))
	case messages.OpGetACL:
		o.Stat = statOf(jute.DecodeACLReply(&d).Stat)
	case messages.OpGetChildren:
		if o.Children = d.Strings(); code != messages.OpGetChildren {
			o.Stat = statOf(jute.DecodeStat(&d))
		}
	case messages.OpGetAllChildrenNumber:
		o.Count = int64(d.Int())
	case messages.OpGetEphemerals:
		o.Count = int64(len(d.Strings()))
	}
	if d.Err() != nil {
		o.Created, o.Stat, o.Children = "", nil, nil
	}
	return d.Err()
}

func (o *Op) decodeResults(d *jute.Decoder) error {
	results := jute.DecodeMultiResults(d)
	if d.Err() != nil {
		return d.Err()
	}
	if len(results) != len(o.Ops) {
		return fmt.Errorf("%w: %d results for %d operations", jute.ErrMalformed, len(results), len(o.Ops))
	}
	for i, r := range results {
		part := &o.Ops[i]
		part.Code, part.Created, part.Children = r.Err, r.Path, r.Children
		if r.Op == messages.OpCreate2 || r.Op == messages.OpSetData || r.Op == messages.OpGetData {
			part.Stat = statOf(r.Stat)
		}
		if o.Code == messages.ErrOK && o.OpCode() == messages.OpMulti {
			o.Code = r.Err
		}
	}
	return nil
}

// decodeKeeperResults reads the results of a multiRead in Keeper's form, in which a failed operation has no body. It returns false, and
// changes nothing, if the record has another form.
func (o *Op) decodeKeeperResults(record []byte) bool {
	d := jute.NewDecoder(record)
	results := jute.DecodeKeeperReadResults(&d)
	if d.Err() != nil || len(results) != len(o.Ops) {
		return false
	}
	for i := range results {
		r, part := &results[i], &o.Ops[i]
		if part.Code = r.Err; r.Err != messages.ErrOK || part.OpCode().IsKeeper() {
			continue
		}
		if part.Children = r.Names; r.Op != messages.OpGetChildren {
			part.Stat = statOf(r.Stat)
		}
	}
	return true
}

// statOf limits the size to the range that Read accepts, because a server may report any size.
func statOf(s messages.Stat) *Stat {
	size := min(max(s.DataLength, 0), MaxFrameBytes)
	return &Stat{Version: s.Version, ACLVersion: s.Aversion, Size: size, Children: s.NumChildren, Ephemeral: s.EphemeralOwner != 0}
}
