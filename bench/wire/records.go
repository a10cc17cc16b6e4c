package wire

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"

	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/messages/jute"
)

// This file checks the records of successful replies.

// NumberDigits is the number of digits that a server appends to the name of a sequential node.
const NumberDigits = 10

// ParseNames decodes a list of child names and returns them sorted. It ignores any bytes after the list.
func ParseNames(record []byte) ([]string, error) {
	if len(record) < 4 {
		return nil, fmt.Errorf("child list has %d bytes, too few for a count", len(record))
	}
	count, rest := int(be.Uint32(record)), record[4:]
	var all []string
	for range count {
		if len(rest) < 4 || len(rest)-4 < int(be.Uint32(rest)) {
			return nil, fmt.Errorf("child list should have %d names, but is truncated after %d", count, len(all))
		}
		n := int(be.Uint32(rest))
		all = append(all, string(rest[4:4+n]))
		rest = rest[4+n:]
	}
	slices.Sort(all)
	return all, nil
}

// CheckData checks the record in the reply to a get.
func CheckData(record []byte, key uint32, size int) error {
	if len(record) < 4+StatBytes {
		return fmt.Errorf("reply to get has %d bytes, want %d", len(record), 4+size+StatBytes)
	}
	n := int(int32(be.Uint32(record)))
	if n != size || len(record) != 4+size+StatBytes {
		return fmt.Errorf("get of key %d: data has %d bytes in a record of %d, want %d in %d",
			key, n, len(record), size, 4+size+StatBytes)
	}
	if err := keyspace.CheckValue(record[4:4+size], key, size); err != nil {
		return fmt.Errorf("get: %w", err)
	}
	return CheckStat(record[4+size:], size)
}

// CheckStat checks that the record has the size of a Stat, and that its data length field equals size.
func CheckStat(record []byte, size int) error {
	if len(record) != StatBytes {
		return fmt.Errorf("stat has %d bytes, want %d", len(record), StatBytes)
	}
	if got := int(int32(be.Uint32(record[StatDataLengthOffset:]))); got != size {
		return fmt.Errorf("stat reports %d bytes of data, want %d", got, size)
	}
	return nil
}

// CheckPath checks the path in the reply to a create.
func CheckPath(record []byte, keys *keyspace.Keyspace, key uint32) error {
	var buf [128]byte
	want := keys.AppendPath(buf[:0], key)
	if len(record) != 4+len(want) || int(be.Uint32(record)) != len(want) || string(record[4:]) != string(want) {
		return fmt.Errorf("create of %s returned a different path", want)
	}
	return nil
}

// CheckChildren checks that a child list contains every key of the directory exactly once, and no other names.
func CheckChildren(record []byte, keys *keyspace.Keyspace, dir uint32) error {
	first, count := keys.InDir(dir)
	if len(record) < 4 || int(be.Uint32(record)) != count {
		return fmt.Errorf("child list of directory %d (%d bytes) does not have the expected %d names", dir, len(record), count)
	}
	seen := make([]uint64, (count+63)/64)
	rest := record[4:]
	for range count {
		if len(rest) < 4+keyspace.KeyDigits || be.Uint32(rest) != keyspace.KeyDigits {
			return fmt.Errorf("child list of directory %d contains a name that is not a key", dir)
		}
		name := rest[4 : 4+keyspace.KeyDigits]
		rest = rest[4+keyspace.KeyDigits:]
		key, ok := keyspace.ParseDigits(name)
		at := key - first
		if !ok || key < first || int(at) >= count || seen[at/64]&(1<<(at%64)) != 0 {
			return fmt.Errorf("child list of directory %d contains %q, which is unexpected or a duplicate", dir, name)
		}
		seen[at/64] |= 1 << (at % 64)
	}
	if len(rest) != StatBytes {
		return fmt.Errorf("child list of directory %d: stat has %d bytes, want %d", dir, len(rest), StatBytes)
	}
	if got := int(be.Uint32(rest[StatChildrenOffset:])); got != count {
		return fmt.Errorf("child list of directory %d: stat reports %d children, want %d", dir, got, count)
	}
	return nil
}

// multiHeaderBytes is the size of the header of each result of a multi.
const multiHeaderBytes = 4 + 1 + 4

// MultiCode returns the error code of a multi. Every result of a failed multi has type -1 and an error code, which is 0 for the
// operations before the failed one.
func MultiCode(record []byte) int32 {
	for ; len(record) >= multiHeaderBytes+4 && int32(be.Uint32(record)) == -1; record = record[multiHeaderBytes+4:] {
		if code := int32(be.Uint32(record[multiHeaderBytes:])); code != CodeOK {
			return code
		}
	}
	return CodeOK
}

// CheckMulti checks that the reply to a multi contains a valid Stat for each set.
func CheckMulti(record []byte, count, size int) error {
	if want := count*(multiHeaderBytes+StatBytes) + multiHeaderBytes; len(record) != want {
		return fmt.Errorf("reply to a multi of %d sets has %d bytes, want %d", count, len(record), want)
	}
	for i := range count {
		if code := int32(be.Uint32(record)); code != OpSet.Code() || record[4] != 0 {
			return fmt.Errorf("reply to a multi contains a result of type %d, want %d", code, OpSet.Code())
		}
		if err := CheckStat(record[multiHeaderBytes:multiHeaderBytes+StatBytes], size); err != nil {
			return fmt.Errorf("set %d of a multi: %w", i, err)
		}
		record = record[multiHeaderBytes+StatBytes:]
	}
	if record[4] != 1 {
		return fmt.Errorf("reply to a multi has no terminator after %d results", count)
	}
	return nil
}

// CheckNumbered checks the path of a new sequential node and returns its sequence number.
func CheckNumbered(record []byte, prefix string) (int32, error) {
	want := len(prefix) + NumberDigits
	if len(record) != 4+want || int(be.Uint32(record)) != want || string(record[4:4+len(prefix)]) != prefix {
		return 0, fmt.Errorf("sequential create of %s returned a different path", prefix)
	}
	number, err := strconv.ParseInt(string(record[4+len(prefix):]), 10, 32)
	if err != nil {
		return 0, fmt.Errorf("sequential create of %s: %w", prefix, err)
	}
	return int32(number), nil
}

// Refusal is like [CodeName], but adds the stage and its reason if the record of the reply has them.
func Refusal(code int32, record []byte) string {
	for len(record) >= multiHeaderBytes+4 && int32(be.Uint32(record)) == -1 && record[4] == 0 { // the results of a failed multi
		record = record[multiHeaderBytes+4:]
	}
	if r := jute.DecodeRejection(bytes.TrimPrefix(record, AppendMultiHeader(nil, -1, true))); r != nil {
		return CodeName(code) + ", " + r.Error()
	}
	return CodeName(code)
}
