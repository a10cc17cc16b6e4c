// Package protection reads the security state that is part of a tree, and that a restore therefore replaces.
package protection
