// Package leave implements `troupe leave`, which removes a member from its ensemble. The command sends an HTTP request to any member, and
// the leader performs the reconfiguration.
//
// The package also has the hidden command that the Helm chart runs before a rollback (rollback.go).
package leave
