// Package memory determines which memory limit applies to the tree of an ensemble, and reports the clients whose watches or sessions
// approach their limit. Package persistence/headroom determines how much memory the process may use.
package memory
