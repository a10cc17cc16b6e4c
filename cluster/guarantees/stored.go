package guarantees

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
)

// Stored checks G6: no acknowledged write is destroyed. It maps the path of each node to the data of its last acknowledged write. The
// caller adds an entry when a client receives the acknowledgment, and deletes it before a client sends a request that may overwrite or
// delete the node.
type Stored map[string][]byte

// Source reads a node from a place that a client or an operator can reach: a server that serves clients, or a data directory or snapshot,
// including one that was moved aside. It returns false if the node does not exist there.
type Source func(path string) (data []byte, ok bool)

// Check returns an error if the acknowledged data of some node is in none of the sources.
func (s Stored) Check(sources ...Source) error {
	lost := slices.DeleteFunc(slices.Sorted(maps.Keys(s)), func(path string) bool {
		return slices.ContainsFunc(sources, func(read Source) bool {
			data, ok := read(path)
			return ok && bytes.Equal(data, s[path])
		})
	})
	if len(lost) == 0 {
		return nil
	}
	return fmt.Errorf("G6: %d of %d acknowledged writes are in none of %d sources, such as %q at %s",
		len(lost), len(s), len(sources), s[lost[0]], lost[0])
}
