// Package memberlist handles a configuration that is older than a reconfiguration. It finds the lists that a member has had, reports one
// that the member ignores, and keeps a standalone server that has become a member from starting standalone again.
package memberlist
