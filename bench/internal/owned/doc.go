// Package owned creates and removes the znodes of benchmarks. It never deletes or overwrites a node without proof that a benchmark has
// created it.
//
// Each node carries its own proof, which the create request stores. The proof therefore survives a killed generator, and a node that
// another client adds to a benchmark's directory does not inherit it:
//
//   - A directory has [Marker] as its data.
//   - A node of a load has a generated name and a self-describing value (package keyspace).
//   - A node whose data is too short for that, or is dictated by a recording, has the ACL entry [Tag].
//
// old_formats.go recognizes the directories that have no marker.
package owned
