package jute

import (
	"iter"

	"github.com/troupekeeper/troupe/messages"
)

// MultiOps decodes the operations of a multi one at a time. It ends before a malformed operation, with the error in d.
func MultiOps(d *Decoder) iter.Seq[MultiOp] {
	return func(yield func(MultiOp) bool) {
		for h := DecodeMultiHeader(d); !h.Done && d.Err() == nil; h = DecodeMultiHeader(d) {
			if record := decodeMultiRecord(d, h.Op, false); d.Err() != nil || !yield(MultiOp{Op: h.Op, Record: record}) {
				return
			}
		}
	}
}

// ScanMulti is like MultiOps, but yields only the opcode of each operation, and the flags of a create. It allocates nothing, and rejects
// the same records.
func ScanMulti(d *Decoder, yield func(op messages.OpCode, flags int32)) {
	for h := DecodeMultiHeader(d); !h.Done && d.Err() == nil; h = DecodeMultiHeader(d) {
		if flags := skipRecord(d, h.Op); d.Err() == nil {
			yield(h.Op, flags)
		}
	}
}

// IsKeeperMulti reports whether the record of a multi is well-formed and contains one of Keeper's operations.
func IsKeeperMulti(record []byte) (found bool) {
	d := NewDecoder(record)
	ScanMulti(&d, func(op messages.OpCode, _ int32) { found = found || op.IsKeeper() })
	return found && d.Err() == nil
}

func skipRecord(d *Decoder, op messages.OpCode) (flags int32) {
	if _, ok := d.View(); !ok && op != messages.OpCheck && op != messages.OpSetData {
		d.fail("unexpected null string")
	}
	switch op.Base() {
	case messages.OpCreate, messages.OpCreateIfNotExists:
		d.View()
		skipACL(d)
		if flags = d.Int(); op == messages.OpCreateTTL {
			d.Long()
		}
	case messages.OpSetData:
		d.View()
		d.Int()
	case messages.OpDelete, messages.OpCheck, messages.OpCheckNotExists, messages.OpTryRemove, messages.OpRemoveRecursive:
		d.Int()
	case messages.OpCheckStat:
		d.take(4 + StatSize)
	default:
		d.fail("operation %v is not allowed in a multi", op)
	}
	return flags
}

func skipACL(d *Decoder) {
	if skipOpenACL(d) {
		return
	}
	n, _ := d.Count(12)
	for range n {
		d.Int()
		scheme, _ := d.View()
		if _, ok := d.View(); !ok && needsID(string(scheme)) {
			d.fail("ACL entry with scheme %q has no id", scheme)
		}
	}
}
