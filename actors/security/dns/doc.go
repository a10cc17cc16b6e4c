// Package dns keeps a slow or failing name service from breaking connections to hosts whose addresses have not changed.
//
// A [Cache] remembers the last successful result of each lookup, and [WithTimeout] excludes lookups from a timeout. The invariants are:
//
//   - While the name service responds promptly, callers get its current result.
//   - A failed lookup never discards a result, not even with "no such host", which Kubernetes returns for a pod that is not ready.
//   - A lookup outlives the caller that started it, and all callers share it.
//   - Only the first lookup of a name can delay a caller by more than a moment.
//
// A remembered address may belong to another host by now, so the caller must verify the identity of the peer.
package dns
