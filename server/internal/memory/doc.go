// Package memory determines how much memory the process may use, and which memory limit applies to the tree of an ensemble.
package memory
