// Package protection reads the security state that is part of a tree.
package protection
