// Package subtree tests package subtree against running servers.
package subtree
