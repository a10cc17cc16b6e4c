// Package memberlist handles a configuration that is older than a reconfiguration. It reports a list that a member ignores, and keeps a
// member from starting standalone.
package memberlist
