//go:build unix

package benchtest

import "github.com/troupekeeper/troupe/bench/wire"

// StatRecord returns an encoded Stat in which only the data length is set.
func StatRecord(dataLength int) []byte {
	b := make([]byte, wire.StatBytes)
	be.PutUint32(b[wire.StatDataLengthOffset:], uint32(dataLength))
	return b
}

// NamesRecord returns an encoded list of child names, followed by an empty Stat.
func NamesRecord(names ...string) []byte {
	b := be.AppendUint32(nil, uint32(len(names)))
	for _, name := range names {
		b = wire.AppendString(b, name)
	}
	return append(b, make([]byte, wire.StatBytes)...)
}
