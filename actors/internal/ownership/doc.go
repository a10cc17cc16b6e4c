// Package ownership determines which user owns a node, and which clients act as that user. Such a client is subject to the same ACLs as the
// owner. Callers consult the package only after an ACL check has failed, so permitted reads cost nothing more.
package ownership
