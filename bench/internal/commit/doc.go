// Package commit identifies the source code from which a Go binary was built.
package commit
