//go:build unix

package grow

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"

	"github.com/troupekeeper/troupe/bench/wire"
)

// The large tree is modeled on that of a big ClickHouse installation. Leaves have paths of 115 bytes, of which the name takes 24, and
// values of 46 bytes. The tree is created in batches, one multi each. Of every 25 batches, 6 add children to one wide node, so that it
// has 12 million children in a tree of 50 million znodes. Each other batch creates a directory with its leaves.
const (
	batchNodes              = 500
	wideBatches, batchCycle = 6, 25
	largeTables             = 16
	largeValueBytes         = 46
	// directoryNodes is the number of znodes in a batch that are not leaves, unless the batch belongs to the wide node.
	directoryNodes = 2
)

var be = binary.BigEndian

func tablePath(table int) string { return fmt.Sprintf("/clickhouse/tables/%036d", table) }

func replicaPath(batch int) string {
	return fmt.Sprintf("%s/replicas/replica%012d", tablePath(batch%largeTables), batch)
}

// widePath is the node with the most children. Batch 0 is one of its batches, so no other directory has this path.
func widePath() string { return replicaPath(0) + "/parts" }

// skeleton returns the znodes that must exist before the first batch, parents first.
func skeleton() []string {
	paths := []string{"/clickhouse", "/clickhouse/tables"}
	for table := range largeTables {
		paths = append(paths, tablePath(table), tablePath(table)+"/replicas")
	}
	return append(paths, replicaPath(0), widePath())
}

func isWide(batch int) bool { return batch%batchCycle < wideBatches }

// wideChildren returns the number of children of the wide node after the given number of batches.
func wideChildren(batches int) int {
	return (batches/batchCycle*wideBatches + min(batches%batchCycle, wideBatches)) * batchNodes
}

// appendLeafParent appends the path of the parent of a batch's leaves.
func appendLeafParent(b []byte, batch int) []byte {
	if isWide(batch) {
		batch = 0
	}
	return append(append(b, replicaPath(batch)...), "/parts"...)
}

// appendLeaf appends the encoded path and the value of a leaf. Names are unique and in no order, like the hashes of ClickHouse's blocks.
func appendLeaf(b, parent []byte, batch, i int) []byte {
	const prefix, digits, scatter = "/20260101", 16, 0x9e3779b97f4a7c15
	b = append(append(be.AppendUint32(b, uint32(len(parent)+len(prefix)+digits)), parent...), prefix...)
	id := uint64(batch*batchNodes+i) * scatter
	for shift := 60; shift >= 0; shift -= 4 {
		b = append(b, "0123456789abcdef"[id>>shift&15])
	}
	b = be.AppendUint32(b, largeValueBytes)
	end := len(b) + largeValueBytes
	for len(b) < end {
		id *= scatter
		b = be.AppendUint64(b, id)
	}
	return b[:end]
}

// appendCreates appends the record of the multi that creates a batch.
func appendCreates(b []byte, batch int) []byte {
	parent := appendLeafParent(nil, batch)
	directories := [directoryNodes]string{replicaPath(batch), string(parent)}
	for i := range batchNodes {
		b = wire.AppendMultiHeader(b, wire.OpCreate.Code(), false)
		if i < directoryNodes && !isWide(batch) {
			b = be.AppendUint32(wire.AppendString(b, directories[i]), 0)
		} else {
			b = appendLeaf(b, parent, batch, i)
		}
		b = be.AppendUint32(append(b, wire.OpenACL...), uint32(wire.Persistent))
	}
	return wire.AppendMultiHeader(b, -1, true)
}

// appendSets appends the record of a multi that sets random leaves, ten in each of several random batches.
func appendSets(b []byte, batches int) []byte {
	const perDirectory = 10
	var parent []byte
	for range batchNodes / perDirectory {
		batch := rand.IntN(batches)
		parent = appendLeafParent(parent[:0], batch)
		for range perDirectory {
			b = wire.AppendMultiHeader(b, wire.OpSet.Code(), false)
			b = appendLeaf(b, parent, batch, directoryNodes+rand.IntN(batchNodes-directoryNodes))
			b = be.AppendUint32(b, ^uint32(0))
		}
	}
	return wire.AppendMultiHeader(b, -1, true)
}
