// Package recording defines the file that `troupe bench record` writes and `troupe bench replay` reads. bench/README.md
// specifies the format.
//
// Invariants:
//
//   - An Entry has no field for node data, credentials or ACL identities. Requests and replies are decoded into those fields and never
//     copied, so an unknown or malformed operation leaves only its name.
//   - Every prefix of a recording that contains the header is a valid recording.
package recording
