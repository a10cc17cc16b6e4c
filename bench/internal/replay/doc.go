// Package replay records traffic through a proxy, defines the file of such a recording, and plays it against a server to compare the
// results. bench/README.md specifies the format.
//
// For a replay, the entries are sorted into the order in which the recorded server executed them (order.go), and applied to a model of the
// tree (tree.go, actions.go). Where a recorded reply contradicts the model, the node existed before the recording or was changed by
// something that the proxy did not see. A first pass collects the nodes of the first kind, and the second pass inserts a write for each
// change of the second kind. The model therefore always equals the tree that a correct server has, and supplies the expected results.
//
// Invariants of a replay:
//
//   - Every path that is sent is below a root that the replay has created itself.
//   - A write can succeed only at a path where the replay's own create has succeeded (impossibleVersion).
//   - A step waits only for earlier steps, so the replay cannot deadlock.
//   - Two steps of different sessions are concurrent only if their order affects neither result (locks.go).
//   - Memory depends on the size of the tree and the number of open sessions, not on the length of the recording.
//
// Invariants of a recording:
//
//   - The proxy forwards bytes as they arrive, unchanged, whether or not they can be decoded. It never waits for the file or the terminal:
//     entries pass a bounded queue, and are dropped and counted when it is full.
//   - An Entry has no field for node data, credentials or ACL identities. Frames are decoded into its fields and never copied, so an
//     unknown or malformed operation leaves only its name.
//   - Every prefix of a recording that contains the header is a valid recording.
package replay
