// Package memory determines which memory limit applies to the tree of an ensemble, and reports the clients whose watches or sessions
// approach their limit.
package memory
