// Package memory determines how much memory the process may use and which memory limit applies to the tree of an ensemble, and reports
// the clients whose watches or sessions approach their limit.
package memory
