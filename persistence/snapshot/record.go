package snapshot

import "encoding/binary"

// AppendRecord appends a record to a block payload: the kind, the length as a uvarint, and the bytes. A leader uses the same encoding
// for the chunks of a snapshot transfer.
func AppendRecord(payload []byte, kind byte, record []byte) []byte {
	payload = append(payload, kind)
	payload = binary.AppendUvarint(payload, uint64(len(record)))
	return append(payload, record...)
}

// SplitRecord returns the first record of a payload and its encoded length n. If the payload does not start with a complete record, n
// is 0.
func SplitRecord(b []byte) (kind byte, record []byte, n int) {
	if len(b) < 2 {
		return 0, nil, 0
	}
	length, size := binary.Uvarint(b[1:])
	if size <= 0 || length > uint64(len(b)-1-size) {
		return 0, nil, 0
	}
	n = 1 + size + int(length)
	return b[0], b[1+size : n : n], n
}
